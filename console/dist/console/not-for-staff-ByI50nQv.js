import{a as t,u as a}from"./main-BM7L1RZm.js";function o(){return t("p",{class:"panel",children:a().t.staff.notDelegable})}export{o as N};
