import type { admins as english } from "./admins-en";

export const admins: typeof english = {
  endpoint: "Administre l’application, sur ticket",
  port: "Le personnel muni d’un ticket ouvert",
  portText: "par un lien à usage unique",
  paths: (paths) => `Fermé sur ce port : ${paths}`,
  uncountedPort: "Les administrateurs de l’application peuvent y lire des données sans ticket",
  because: (workload, use) =>
    `Le service confiné « ${workload} » peut détenir ces données. Le personnel peut les lire quand il administre l’application avec un ticket approuvé. Finalité : ${use}.`,
  pseudonym: "Compte (pseudonyme)",

  terms: {
    title: "Administrateurs",
    missing:
      "Ils n’ont pas besoin de ticket, car l’accord ne prévoit rien pour le personnel. Ils peuvent lire toute donnée, depuis tout pays, sans que cela soit compté.",
    who: (parties, approver, most) => `Le personnel de ${parties}, avec un ticket que ${approver} approuve pour ${most} au plus.`,
    mirror: (delay) =>
      `Le miroir accorde et retire leurs droits. Les ports de l’application se ferment si un retrait n’est pas confirmé sous ${delay}.`,
    noRights: "Un ticket n’ouvre que les ports du personnel. L’opérateur déclare que les ports publics n’ont aucun compte privilégié.",
    except: (accounts) => `Comptes de service qui gardent leurs droits sans ticket : ${accounts}.`,
  },
  rests: {
    rights: "Le miroir ne donne les droits d’administrateur à un compte que sur ticket. Il retire les autres droits quand il en trouve.",
    port: "Un port du personnel n’admet que les titulaires d’un ticket ouvert.",
    keyboard: "L’ingénieur nommé dans un ticket est bien celui qui administre l’application, depuis le pays de sa partie.",
    roles: "La correspondance du miroir couvre tous les rôles privilégiés de l’application.",
    noRights: "Les ports publics n’ont aucun compte privilégié.",
    uncounted:
      "Sans clause sur le personnel, les administrateurs de l’application peuvent lire toute donnée, depuis tout pays, sans que cela soit compté.",
    open: "Pendant un ticket, le personnel peut lire toute donnée. Un accès qu’il laisse derrière lui, comme un jeton ou un mot de passe modifié, peut survivre au ticket.",
  },

  source: (workload) => `Administration de « ${workload} »`,
  access: {
    rights: (workload) => `Droits d’administrateur dans « ${workload} »`,
    port: (workload) => `Port du personnel de « ${workload} »`,
  },
  extent: (access, party, lasts) => `${access} pour ${party}, pendant ${lasts}`,
  account: "Compte",
  accountText: "L’identifiant du compte de l’ingénieur dans l’application, par exemple 12, et non son nom d’utilisateur.",
  accountOptional: "Laissez ce champ vide pour n’utiliser que le port du personnel.",
  accountCheck: "Le compte qui porte cet identifiant devient administrateur. Holdfast ne vérifie pas qu’il appartient à l’ingénieur.",
  accountGone: "n’est plus connu",
  gives: (party, countries) =>
    `Le personnel de ${party} (${countries}) pourra lire toute donnée de l’application. Un accès qu’il laisse derrière lui, comme un jeton ou un mot de passe modifié, peut survivre au ticket.`,
  requested: (ticket) => `Vous avez demandé le ticket ${ticket}. L’accès commence dès son approbation.`,
  rights: {
    pending: "Les droits ne sont pas encore accordés",
    granted: "Le compte a les droits d’administrateur",
    ending: "Le retrait des droits n’est pas encore confirmé",
    ended: "Les droits ont pris fin",
  },
  links: {
    title: "Ouvrir le port du personnel",
    text: (expires, until) =>
      `Chaque lien ne sert qu’une fois, jusqu’au ${expires}. Votre session dure ensuite jusqu’à la fin du ticket, au plus tard le ${until}.`,
    open: (host) => `Ouvrir ${host}`,
  },

  says: {
    granted: (workload, ticket) => `Un compte a reçu les droits d’administrateur dans « ${workload} » avec le ticket ${ticket}`,
    revoked: (workload, ticket) => `Les droits d’administrateur du ticket ${ticket} dans « ${workload} » ont été retirés`,
    confirmed: (workload, ticket) => `Le ticket ${ticket} est terminé et ne laisse aucun droit dans « ${workload} »`,
    "signed-in": (workload, ticket) => `Connexion au port du personnel de « ${workload} » avec le ticket ${ticket}`,
  },
  checks: {
    unticketed: (workload) => `Un compte avait les droits d’administrateur dans « ${workload} », sans ticket`,
    revoked: (workload) => `Les droits d’un compte sans ticket dans « ${workload} » ont été retirés`,
    confirmed: (workload) => `Le miroir a confirmé que chaque administrateur de « ${workload} » a un ticket ou est un compte de service convenu`,
  },

  report: {
    uncounted: (lastDay) =>
      `${lastDay ? `Jusqu’au ${lastDay}, les administrateurs de l’application pouvaient` : "Les administrateurs de l’application peuvent"} lire les données de quiconque depuis tout pays, sans ticket ni entrée au journal.`,
    unticketed: "Un compte avait les droits d’administrateur sans ticket, et pouvait lire les données de quiconque depuis tout pays.",
    admitted: (party, countries) =>
      `Le personnel de ${party} (${countries}) avait un ticket pour administrer l’application, et pouvait lire les données de quiconque.`,
    title: "Qui pouvait administrer l’application",
    tickets: "Tickets du personnel",
    text: "Pendant un ticket, le personnel peut lire toute donnée de l’application. Le journal ne dit pas lesquelles il a ouvertes. Les noms et les lieux reposent sur la parole de sa partie.",
    none: "Aucun ticket du personnel n’a été demandé ni ouvert pendant cette période.",
    who: "Qui",
    why: "Pourquoi",
    decision: "Décision",
    access: "Accès",
    unnamed: "visible seulement des auditeurs et du tiers de confiance",
    waiting: "En attente d’une décision",
    undecided: "Terminé sans décision",
    approved: (parties, lasts) => `Approuvé par ${parties}${lasts && ` pour ${lasts}`}`,
    refused: (parties) => `Refusé par ${parties}`,
    from: (time) => `À partir du ${time}`,
    expires: (time) => `La demande expire le ${time}`,
    openUntil: (time) => `Ouvert jusqu’au ${time}`,
    ended: (time) => `Terminé le ${time}`,
    granted: (time) => `Droits accordés le ${time}`,
    ungranted: "Aucun octroi de droits n’est enregistré",
    rightsEnded: (time) => `Droits retirés le ${time}`,
    unconfirmed: "Le retrait des droits n’est pas confirmé",
    signIns: (count, last) => `${count} ${count === "1" ? "connexion" : "connexions"} au port du personnel, la dernière le ${last}`,
    unused: "Aucun",
    checks: "Contrôles des droits sans ticket",
    violation: (workload, result) => `Une entrée indique « ${result} » pour « ${workload} », contrairement à l’accord`,
  },

  mine: {
    title: "Quand le personnel de l’application a pu voir vos données",
    text: "Le journal ne dit pas quelles données il a ouvertes. Les jours sont en UTC.",
    ticket: (party, countries, days) => `Le personnel de ${party} (${countries}) a pu voir vos données ${days}.`,
    unticketed: (days) => `Un administrateur sans autorisation a pu voir vos données. Cela a été constaté ${days}.`,
    on: (day) => `le ${day}`,
    between: (first, last) => `du ${first} au ${last}`,
    earlier: "Jours précédents",
    may: "Son personnel peut administrer l’application, sur approbation et pour une durée limitée. Il peut alors voir vos données.",
  },
};
