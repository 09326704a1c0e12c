#include "importer/draft/nouns.h"

#include <algorithm>
#include <array>

namespace holdfast::importer::draft {
namespace {

constexpr std::string_view kFiller =
    "tbl tb t dim export exports dump data daten list liste lista table all final copy new old csv sheet entity";
constexpr std::string_view kPeople =
    "user customer client person people patient student pupil subscriber applicant candidate donor passenger player "
    "citizen buyer shopper learner lead appuser customuser "
    "kunde kundin benutzer nutzer mitglied mitglieder schuler schueler bewerber abonnent "
    "utilisateur personne adherent abonne eleve etudiant usuario cliente persona paciente alumno socio "
    "utente paziente iscritto pessoa utilizador klant gebruiker persoon lid leden leerling "
    "klient klienci uzytkownik uzytkownika uzytkownicy osoba pacjent zakaznik zakaznici uzivatel "
    "kund kunder anvandare bruger brugere medlem medlemmar asiakas asiakkaat kayttaja ugyfel pelatis pelates pelati";
constexpr std::string_view kStaff =
    "employee staff worker admin administrator agent teacher instructor doctor physician nurse driver salesperson "
    "mitarbeiter angestellte lehrer employe salarie empleado dipendente funcionario medewerker werknemer pracownik "
    "pracownicy zamestnanec anstalld";
constexpr std::string_view kPossiblePeople =
    "account profile member contact participant attendee guest author kontakt membre contacto contatto teilnehmer";

constexpr std::string_view kIncidentalWords =
    "updated modified changed edited approved approver reviewed assigned assignee manager supervisor rep moderator "
    "deleted closed resolved verified processed handled taken locked last editor merger updater bearbeiter betreuer";
constexpr std::string_view kAddresseeWords =
    "target recipient receiver addressee to followed followee following blocked muted friend reported accused seller "
    "next flagged blockee ignored invitee mentioned other payee empfanger empfaenger destinataire destinatario";
constexpr std::string_view kOwnerWords =
    "author owner sender from follower reporter reviewer buyer requester blocker uploader commenter payer voter "
    "muter ignorer writer publisher pusher act acting doer poster rater viewer visitor inviter autor auteur absender "
    "initiator expediteur remitente";

struct NamedTopic {
  Topic topic;
  std::string_view nouns;
};
/// Of two that match a name equally well, the earlier counts.
constexpr std::array<NamedTopic, 13> kTopics{{
    {{"user.health_and_medical", "health"},
     "diagnosis diagnose prescription medication treatment allergy vaccination medical health symptom befund lab drug "
     "clinical immunization"},
    {{"user.authorization", "access"},
     "token session credential authentication authenticator oauth permission role group grant key otp totp totpdevice "
     "password identity sitzung"},
    {{"user.contact.address", "addresses"}, "address adresse anschrift direccion indirizzo adres endereco morada"},
    {{"user.privacy_preferences", "consent"}, "consent einwilligung consentement consentimiento consenso"},
    {{"user.payment", "payments"},
     "payment transaction refund charge payout zahlung paiement pago pagamento betaling platnosc"},
    {{"user.behavior.purchase_history", "purchases"},
     "order orderitem orderline invoice purchase sale cart basket subscription rental booking reservation shipment "
     "bestellung bestell auftrag auftrage rechnung buchung commande facture pedido factura ordine fattura encomenda "
     "bestelling factuur zamowienie faktura objednavka"},
    {{"user.content.private", "messages", true}, "message chat conversation nachricht mensaje messaggio bericht"},
    {{"user.social", "blocked or reported people"}, "block blocking blocklist mute report flag ban abuse complaint"},
    {{"user.social", "relations between people", true}, "follow follower following friend friendship mention"},
    {{"user.behavior", "activity"},
     "like favorite favourite bookmark vote rating reaction view visit event log login activity history notification "
     "click star watch action enrollment enrolment membership"},
    {{"user.content", "what people wrote or uploaded"},
     "post comment article status review note photo media attachment upload document ticket poll answer question "
     "reply issue topic thread video clip draft playlist beitrag kommentar commentaire comentario commento"},
    {{"user.account.settings", "settings"}, "setting preference einstellung"},
    {{"user.workplace", "employment"}, "salary payroll timesheet shift territory employment"},
}};

}  // namespace

Words table_words(std::string_view table) {
  const Words all = split_words(table);
  Words out = all;
  std::erase_if(out, [](const std::string& word) { return word.front() <= '9' || is_listed(word, kFiller); });
  return out.empty() ? all : out;
}

std::string table_noun(std::string_view table) {
  const Words words = table_words(table);
  return words.empty() ? std::string() : words.back();
}

bool names_table(const Words& words, std::string_view table) {
  const Words own = table_words(table);
  const std::string name = joined(words);
  for (std::size_t first = 0; first < own.size(); ++first) {
    if (is_same_noun(name, joined(std::span(own).subspan(first)))) return true;
  }
  return false;
}

PersonNoun person_noun(std::string_view word) {
  if (is_listed_noun(word, kPeople)) return PersonNoun::person;
  if (is_listed_noun(word, kStaff)) return PersonNoun::staff;
  return is_listed_noun(word, kPossiblePeople) ? PersonNoun::possible : PersonNoun::none;
}

bool is_identity_noun(std::string_view word) {
  return is_listed_noun(word, "account profile actor identity handle persona author");
}

bool names_confirmed_address(const Words& words) {
  return any_listed(words, "verified confirmed authenticated") && any_listed(words, "email mail");
}

Relation relation_of(std::string_view column) {
  const Words words = identified_by(column).value_or(split_words(column));
  if (any_listed(words, "created creator added")) return Relation::creator;
  if (any_listed(words, kIncidentalWords)) return Relation::incidental;
  if (any_listed(words, "by")) {
    return any_listed(words, "posted written uploaded submitted sent reported requested") ? Relation::owner
                                                                                          : Relation::incidental;
  }
  if (any_listed(words, kAddresseeWords)) return Relation::addressee;
  return any_listed(words, kOwnerWords) ? Relation::owner : Relation::unknown;
}

bool names_person_by_role(std::string_view column) {
  constexpr std::string_view kRoles =
      "creator approver assignee manager supervisor moderator editor recipient receiver followed followee following "
      "blockee merger friend seller invitee payee empfanger empfaenger destinataire destinatario";
  const std::optional<Words> identified = identified_by(column);
  const Words words = identified.value_or(split_words(column));
  if (words.empty() || is_counter(words)) return false;
  if (words.size() > 1 && words.back() == "by") return words[words.size() - 2].ends_with("ed");
  if (is_listed(joined(words), "reportsto assignedto")) return true;
  return identified && words.back() != "from" &&
         (is_listed(words.back(), kOwnerWords) || is_listed(words.back(), kRoles));
}

bool may_name_person(std::string_view column) {
  Words words = identified_by(column).value_or(Words());
  if (!words.empty() && words.back().front() <= '9') words.pop_back();  // as in "user2_id"
  const PersonNoun noun = words.empty() ? PersonNoun::none : person_noun(words.back());
  return noun == PersonNoun::person || noun == PersonNoun::staff || names_person_by_role(column);
}

bool hints_at_person(std::string_view column) {
  return may_name_person(column) || names_person_by_role(std::string(column) + "_id") ||
         is_listed(joined(split_words(column)), "user username login uid");
}

Words linked_words(std::string_view column) {
  const std::optional<Words> identified = identified_by(column);
  Words words = identified.value_or(split_words(column));
  if (words.size() > 1 && words.back().front() <= '9') words.pop_back();  // as in "user2_id"
  // A column "max_users" holds their number.
  const bool is_plural = !words.empty() && words.back().ends_with('s') && !words.back().ends_with("ss");
  const bool is_count = is_counter(split_words(column)) || any_listed(split_words(column), "num number per is has") ||
                        (!identified && is_plural);
  return is_count || any_listed(words, "original external remote legacy") ? Words() : words;
}

bool may_link_to_person(std::string_view column) {
  const Words words = linked_words(column);
  if (words.empty()) return joined(split_words(column)) == "uid";
  const std::string& last = words.back();
  return hints_at_person(column) || hints_at_person(last) || last.ends_with("edby") ||
         is_listed_noun(last, "member customer person account profile actor persona");
}

Topic topic_of(std::string_view table) {
  const Words words = table_words(table);
  if (words.empty()) return {};
  // A push subscription is no purchase. It lets its holder send to a device.
  if (any_listed(words, "push webpush") && is_same_noun(words.back(), "subscription")) return topic_of("token");
  const auto find = [](std::span<const std::string> some) {
    return std::ranges::find_if(kTopics, [some](const NamedTopic& each) {
      return std::ranges::any_of(some, [&](const std::string& word) { return is_listed_noun(word, each.nouns); });
    });
  };
  // The last word decides, as in "order_comments". Health counts wherever it stands.
  const auto anywhere = find(words), last = find(std::span(words).last(1));
  if (anywhere == kTopics.end()) return {};
  return (last == kTopics.end() || anywhere == kTopics.begin() ? anywhere : last)->topic;
}

}  // namespace holdfast::importer::draft
