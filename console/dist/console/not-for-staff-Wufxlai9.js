import{a as t,u as a}from"./main-BJ8_E1Z5.js";function o(){return t("p",{class:"panel",children:a().t.staff.notDelegable})}export{o as N};
