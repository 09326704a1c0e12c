const o=["checked","residue-found","partly-checked","not-checked","incomplete"],s=e=>o.some(c=>c===e);export{o as O,s as i};
