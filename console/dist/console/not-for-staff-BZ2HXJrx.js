import{a as t,u as a}from"./main-2MyuG1dK.js";function o(){return t("p",{class:"panel",children:a().t.staff.notDelegable})}export{o as N};
