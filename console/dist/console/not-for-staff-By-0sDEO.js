import{a as t,u as a}from"./main-ClxyU_sf.js";function o(){return t("p",{class:"panel",children:a().t.staff.notDelegable})}export{o as N};
