import type { mailSignIn as english } from "./mail-sign-in-en";

export const mailSignIn: typeof english = {
  address: "Votre adresse e-mail dans l’application",
  request: "Recevoir un code",
  sent: (address) => `Si ${address} est votre adresse vérifiée dans l’application, un code vous est envoyé. Saisissez-le ici dans les 15 minutes.`,
  resent: (address) => `Si ${address} est votre adresse vérifiée dans l’application, un autre code vous est envoyé.`,
  code: "Code reçu par e-mail",
  enter: "Ouvrir Mes données",
  resend: "Renvoyer",
  change: "Utiliser une autre adresse",
  help: "Si rien n’arrive, regardez dans vos courriers indésirables et vérifiez l’adresse dans l’application.",
  faults: {
    "sign-in.address": "Saisissez une seule adresse e-mail, comme ada@example.org.",
    "sign-in.code": "Ce code est incorrect. Vérifiez-le, ou demandez-en un autre.",
    "sign-in.expired": "Ce code n’est plus valable, ou ce navigateur bloque les cookies. Demandez un nouveau code.",
    "sign-in.attempts": "Trop de codes incorrects ont été saisis pour cette adresse.",
    "sign-in.requests": "Trop de codes ont été demandés pour cette adresse.",
    "sign-in.busy": "Trop de personnes ont demandé un code.",
    "sign-in.undeclared": "La connexion par e-mail n’est plus proposée. Demandez un lien à l’application ou au tiers de confiance.",
    "party.suspended": "La connexion par e-mail est suspendue. Demandez un lien au tiers de confiance.",
  },

  mine: {
    title: "Qui pourrait obtenir votre code",
    text: (parties) =>
      `Quiconque enregistre votre adresse ou achemine vos e-mails pourrait se connecter à votre place. Il s’agit de votre messagerie, et de ${parties}.`,
  },
  ways: { mail: "e-mail de connexion", code: "code de connexion" },
  because: {
    mail: "Cette partie exploite le relais de messagerie. Elle reçoit l’adresse d’une personne avec chaque code de connexion, et pourrait utiliser ce code.",
    code: "Cette partie enregistre les adresses ou achemine les codes de connexion. Elle pourrait donc se connecter à la place d’une personne et obtenir toutes ses données. Les preuves ne distinguent pas cela d’une connexion de la personne.",
  },
  says: {
    mailed: (relay) => `L’adresse d’une personne a été transmise à ${relay}, pour acheminer un code de connexion`,
    requested: (relay) => `Un code de connexion a été demandé. Si l’adresse était connue, elle a été transmise à ${relay}`,
    nobody: "Un code de connexion a été demandé pour une adresse inconnue ou non vérifiée, et rien n’a été envoyé",
  },
};
