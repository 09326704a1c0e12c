import{a as t,u as a}from"./main-BsRFOYZz.js";function o(){return t("p",{class:"panel",children:a().t.staff.notDelegable})}export{o as N};
