import{a as t,u as a}from"./main-p5hFDrdX.js";function o(){return t("p",{class:"panel",children:a().t.staff.notDelegable})}export{o as N};
