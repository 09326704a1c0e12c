import type { parties as english } from "./parties-en";

export const parties: typeof english = {
  contacts: {
    title: "Qui contacter",
    stated: "Les parties indiquent leur raison sociale et leurs coordonnées dans l’accord. Holdfast ne les vérifie pas.",
  },

  countries: {
    country: "Pays",
    all: "Tous les pays",
    totals: "Totaux par pays",
    recipients: "Reçu par",
    handovers: "Exports et liens",
    ties: { controlled: "contrôlé depuis ce pays", viewed: "consulté depuis ce pays", indirect: "par un propriétaire ou un exploitant" },
    counts: (count, written) => `Et ${written} ${count === 1 ? "comptage exact, qui peut" : "comptages exacts, qui peuvent"} concerner n’importe qui`,
    workloads: "S’y ajoute le trafic d’une application confinée, qui n’est pas compté ici",
    rule: "Une partie compte en entier pour chaque pays où elle est établie, ou depuis lequel elle est contrôlée, exploitée ou consultée. La somme des lignes peut donc dépasser le total. Elles n’incluent ni ce qu’une partie transmet à d’autres, ni la garde par le tiers de confiance. Les fiches et la taille ne comptent que les remises.",
    only: (place) => `Seules les parties qui comptent pour ${place} sont affichées.`,
    noParty: (place) => `Aucune partie de l’accord ne compte pour ${place}.`,
    custody: (trustee) => `Le tiers de confiance, ${trustee}, en fait partie et garde toutes les données.`,
    report:
      "Les urgences, les tickets, les changements, les droits et la garde s’affichent si vous choisissez tous les pays. Le fichier JSON couvre toujours tous les pays.",
    noEndpoints: "Aucune destination ni aucun port ne mène à ces parties.",
    reportNone: "Ces parties n’ont reçu aucune donnée par un flux, un export ou un lien pendant cette période.",
  },

  awaiting: {
    count: (written) => (written === "1" ? "1 élément attend votre signature" : `${written} éléments attendent votre signature`),
    yours: "Attend votre signature",
  },

  decline: {
    title: "Refuser la proposition",
    change: "Modifier votre motif",
    text: "Vous indiquez ainsi aux autres parties que vous ne signerez pas ce texte. La proposition reste ouverte, et vous pourrez encore la signer.",
    reason: "Motif",
    readers: "Toutes les parties peuvent lire le motif. Il ne figure pas dans le journal public. N’y mettez pas de données personnelles.",
    long: "Le motif est trop long. Ramenez-le à 500 caractères, ou moins s’il contient des accents ou des lettres non latines.",
    submit: "Refuser",
    done: "Vous avez refusé. Les autres parties peuvent lire votre motif.",
    by: (party) => `Refusée par ${party}`,
    blocked: "Cette proposition ne peut être adoptée que si une partie qui l’a refusée la signe.",
    signAnyway: "Si vous signez, votre refus est retiré.",
  },
};
