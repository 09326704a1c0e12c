#include "importer/draft/categories.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "agreement/taxonomy.h"
#include "importer/draft/links.h"
#include "importer/draft/nouns.h"
#include "importer/draft/value_shapes.h"
#include "importer/draft/words.h"

namespace holdfast::importer::draft {
namespace {

constexpr std::string_view kPassword = "user.authorization.password", kCredentials = "user.authorization.credentials";

/// Where a rule's phrase must stand in a column's name.
enum class Match : std::uint8_t {
  anywhere,
  ending,    ///< only qualifiers follow it
  whole,     ///< all other words are qualifiers
  personal,  ///< the same, and the table or a qualifier shows that a person is meant
};
enum class Holds : std::uint8_t {
  anything,
  text,    ///< or a list of texts
  code,    ///< text or a whole number
  secret,  ///< text, bytes or JSON
};

struct CategoryRule {
  std::string_view category, what;
  Match match;
  Holds holds;
  std::string_view phrases;  ///< each without the spaces between its words
};

/// The first rule that matches counts. Secrets and sensitive data come first and match loosely, because a wrong match
/// there only withholds a column.
constexpr auto kRules = std::to_array<CategoryRule>({
    {kCredentials, "a token or key", Match::anywhere, Holds::secret,
     "token secret apikey privatekey accesskey sessionkey authkey keyauth activationkey resetkey otp totp backupcodes "
     "recoverycodes recoverycode resetcode verificationcode confirmationcode authcode securitystamp securityanswer jwt "
     "credential credentials authtoken accesstoken refreshtoken consumerkey secretkey signingkey encryptionkey pushkey "
     "invitekey authdata rands tokenhash scratchhash streamkey streamingkey licensekey licencekey feedkey rsskey "
     "unsubscribekey recoverykey sharedkey masterkey hmackey privkey psk nonce codeverifier codechallenge "
     "authorizationcode accesscode invitecode invitationcode authorizationheader headerauthorization webhookurl "
     "verificationstring connectionstring"},
    {kPassword, "a password or its hash", Match::anywhere, Holds::secret,
     "password passwd pwd pw passphrase passcode passhash pwhash passwordhash hashedpassword salt passwordsalt "
     "passwort kennwort "
     "motdepasse mdp contrasena senha palavrapasse wachtwoord haslo heslo losenord adgangskode passord salasana jelszo "
     "parola"},
    {kPassword, "a password", Match::whole, Holds::code, "pass pin pincode clave"},
    {"user.financial.credit_card", "a payment card", Match::anywhere, Holds::code,
     "creditcard cardnumber cardno ccnumber cvv cvc cardlast kreditkarte kreditkartennummer cartebancaire"},
    {"user.government_id.passport_number", "a passport", Match::anywhere, Holds::code,
     "passport reisepass passnummer passeport pasaporte passaporto paspoort paszport"},
    {"user.government_id.drivers_license_number", "a driving licence", Match::anywhere, Holds::code,
     "driverslicense driverlicense drivinglicence fuhrerschein permisdeconduire rijbewijs"},
    {"user.government_id.national_identification_number", "a national id or tax number", Match::anywhere, Holds::code,
     "ssn socialsecurity nationalid nationalinsurance taxid taxnumber steuerid steuernummer sozialversicherungsnummer "
     "svnummer ausweisnummer securitesociale nir dni nie nif codicefiscale bsn pesel nip personnummer cpr cprnummer "
     "henkilotunnus rodnecislo cnp egn afm"},
    {"user.health_and_medical", "health data", Match::anywhere, Holds::anything,
     "health medical diagnosis diagnose diagnostic diagnostico diagnosi allergy allergies allergie allergien alergias "
     "medication disability disabilities bloodtype bloodgroup blutgruppe pregnant smoker illness symptoms krankenkasse "
     "behinderung icd schwanger raucher versichertennummer hiv systolic diastolic bloodpressure bmi"},
    {"user.demographic.religious_belief", "a religion", Match::anywhere, Holds::anything,
     "religion religious konfession religione religie wyznanie"},
    {"user.demographic.race_ethnicity", "an ethnic origin", Match::anywhere, Holds::anything,
     "ethnicity ethnic ethnie"},
    {"user.demographic.race_ethnicity", "an ethnic origin", Match::personal, Holds::anything, "race"},
    {"user.demographic.political_opinion", "a political opinion", Match::anywhere, Holds::anything,
     "political partei tradeunion gewerkschaft"},
    {"user.demographic.sexual_orientation", "a sexual orientation", Match::anywhere, Holds::anything,
     "sexual sexuality"},
    {"user.criminal_history", "a criminal record", Match::anywhere, Holds::anything,
     "criminal conviction convictions vorstrafen"},
    {"user.biometric", "biometric data", Match::anywhere, Holds::anything, "biometric biometrics voiceprint faceprint"},
    {"user.financial.bank_account", "a bank account", Match::anywhere, Holds::code,
     "iban bic bankaccount routingnumber sortcode kontonummer bankverbindung blz rib rekeningnummer cuentabancaria"},
    {"user.financial", "an income", Match::anywhere, Holds::anything,
     "salary income wage creditscore gehalt einkommen salaire salario stipendio salaris wynagrodzenie"},
    {"user.financial", "a balance", Match::whole, Holds::anything, "balance accountbalance creditlimit guthaben saldo"},
    {"user.contact.email", "an e-mail address", Match::ending, Holds::text,
     "email emails mail emailaddress mailaddress emailadresse mailadresse emailadres courriel correo correoelectronico "
     "postaelettronica epost sahkoposti imeil"},
    {"user.contact.fax_number", "a fax number", Match::ending, Holds::code, "fax telefax faxnummer"},
    {"user.contact.phone_number", "a telephone number", Match::ending, Holds::code,
     "phone phones telephone tel mobile cellphone phonenumber msisdn telefon telefonnummer telefonu rufnummer handy "
     "handynummer mobil mobilnummer portable telefono movil celular cellulare telefone telemovel telefoon "
     "telefoonnummer mobiel puhelin puhelinnumero tilefono"},
    {"user.contact.phone_number", "a telephone extension", Match::personal, Holds::code, "extension durchwahl"},
    {"user.device.ip_address", "an IP address", Match::ending, Holds::text,
     "ip ips ipaddress ipaddr ipadresse remoteaddr remoteaddress"},
    {"user.device.device_id", "a device id", Match::ending, Holds::code, "deviceid imei idfa macaddress advertisingid"},
    {"user.device.cookie_id", "a cookie", Match::ending, Holds::code, "cookie cookieid"},
    {"user.device", "a browser or device", Match::whole, Holds::text,
     "useragent browser device devicename os platform"},
    {"user.demographic.date_of_birth", "a date of birth", Match::ending, Holds::anything,
     "birthdate birthday dateofbirth dob bornon bornat birthyear yearofbirth geburtsdatum geburtstag gebdatum "
     "datedenaissance datenaissance fechadenacimiento fechanacimiento datadinascita datanascita datadenascimento "
     "datanascimento geboortedatum dataurodzenia datumnarozeni fodelsedatum fodselsdato syntymaaika "
     "imerominiagennisis"},
    {"user.demographic.age_range", "an age", Match::personal, Holds::code,
     "age agegroup alter edad eta idade leeftijd wiek"},
    {"user.demographic.gender", "a gender or salutation", Match::whole, Holds::code,
     "gender sex pronouns salutation titleofcourtesy geschlecht anrede sexe civilite sexo sesso geslacht aanhef plec "
     "pohlavi kon sukupuoli"},
    {"user.demographic.marital_status", "a marital status", Match::whole, Holds::anything,
     "maritalstatus familienstand estadocivil statocivile situationfamiliale"},
    {"user.demographic.language", "a language", Match::whole, Holds::text,
     "language languages lang locale sprache langue idioma lingua taal jezyk sprak"},
    {"user.demographic", "a nationality or birthplace", Match::whole, Holds::text,
     "nationality citizenship birthplace placeofbirth staatsangehorigkeit geburtsort nationalite nacionalidad"},
    {"user.account.username", "a user name", Match::whole, Holds::text,
     "username login loginname nickname screenname displayname benutzername pseudo nomutilisateur gebruikersnaam"},
    {"user.name.first", "a first name", Match::ending, Holds::text,
     "firstname givenname forename middlename fname vorname prenom voornaam imie jmeno fornamn fornavn etunimi "
     "keresztnev prenume"},
    {"user.name.last", "a last name", Match::ending, Holds::text,
     "lastname surname familyname maidenname lname nachname familienname nomdefamille apellido apellidos cognome "
     "apelido "
     "sobrenome achternaam tussenvoegsel nazwisko prijmeni efternamn efternavn etternavn sukunimi vezeteknev eponymo "
     "familiya"},
    {"user.contact.organization", "an organisation", Match::whole, Holds::text,
     "company companyname organization organisation employer firma firmenname unternehmen societe entreprise empresa "
     "azienda bedrijf bedrijfsnaam foretag"},
    {"user.name", "a person's name", Match::whole, Holds::text,
     "fullname realname kundenname nomcomplet nombrecompleto"},
    {"user.name", "a person's name", Match::personal, Holds::text,
     "name nom nombre nome naam namn navn nimi nume onoma ime imya initials"},
    {"user.contact.address.postal_code", "a postal code", Match::ending, Holds::code,
     "zip zipcode postcode postalcode plz postleitzahl codepostal codigopostal kodpocztowy postnummer postnr psc "
     "postinumero"},
    {"user.contact.address.postal_code", "a postal code", Match::personal, Holds::code, "cp cap cep"},
    {"user.contact.address.street", "a street", Match::whole, Holds::code,
     "street streetaddress streetname housenumber strasse str hausnummer hausnr rue calle rua straat huisnummer ulica "
     "ulice gata gatuadress"},
    {"user.contact.address.city", "a city", Match::whole, Holds::text,
     "city town ort stadt wohnort ville ciudad localidad poblacion citta comune cidade localidade plaats woonplaats "
     "miasto miejscowosc mesto stad postort kaupunki poli grad gorod"},
    {"user.contact.address.country", "a country", Match::whole, Holds::text,
     "country countrycode land pays pais paese nazione kraj zeme maa"},
    {"user.contact.address.state", "a state or region", Match::personal, Holds::text,
     "province region county district bundesland kanton provincia provincie wojewodztwo"},
    {"user.contact.address", "a postal address", Match::whole, Holds::secret,
     "address addr adresse anschrift direccion domicilio indirizzo endereco morada adres adresa adress osoite "
     "dieythynsi"},
    {"user.location.precise", "coordinates", Match::ending, Holds::anything,
     "latitude longitude lat lon lng coordinates geolocation gps"},
    {"user.location", "a place", Match::personal, Holds::anything, "location standort"},
    {"user.job_title", "a job title", Match::personal, Holds::text,
     "title jobtitle job position occupation profession beruf fonction puesto cargo professione beroep functie "
     "stanowisko"},
    {"user.workplace", "employment data", Match::whole, Holds::anything,
     "hiredate hiredon hiredat department abteilung eintrittsdatum datedembauche"},
    {"user.content.self_image", "a picture of the person", Match::personal, Holds::secret,
     "avatar photo picture image foto bild profilbild"},
    {"user.contact.url", "a web page", Match::personal, Holds::text, "website homepage url webseite siteweb"},
    {"user.content", "a self-description", Match::personal, Holds::text, "bio biography about aboutme"},
    {"user.privacy_preferences", "a consent", Match::anywhere, Holds::anything,
     "consent optin optout newsletter unsubscribed acceptsmarketing einwilligung consentement consentimiento consenso "
     "nieuwsbrief zgoda"},
    {"user.account.settings", "a setting", Match::ending, Holds::anything,
     "settings preferences timezone theme einstellungen zeitzone"},
});

/// Words that say whose address or name it is.
constexpr std::string_view kWhose =
    "billing bill shipping ship delivery contact home work business private personal mailing profile liefer rechnungs "
    "livraison facturation";
/// Words that leave the meaning of a name as it is.
constexpr std::string_view kQualifiers =
    "primary secondary main alt alternate current default preferred chosen lower normalized line number no nr num "
    "numero "
    "numer nummer de du del di da do d und privat fixe mobile portable url path file";

bool is_whose(const std::string& word) { return is_listed(word, kWhose) || person_noun(word) != PersonNoun::none; }
bool is_qualifier(const std::string& word) {
  return word.front() <= '9' || is_listed(word, kQualifiers) || word == "address" || is_whose(word);
}

bool fits(Holds holds, FieldType type) {
  const bool text = is_text(type) || type == FieldType::text_list;
  switch (holds) {
    case Holds::anything:
      return true;
    case Holds::text:
      return text;
    case Holds::code:
      return text || type == FieldType::integer;
    case Holds::secret:
      return text || type == FieldType::bytes || type == FieldType::json;
  }
  return false;
}

/// Consecutive words of a name, and what stands around them.
struct Phrase {
  std::string text;
  bool ends_name = false, is_whole = false, says_whose = false;
};

std::vector<Phrase> phrases_of(std::string_view column) {
  constexpr std::size_t kWordsMax = 16, kPhraseWordsMax = 4;
  Words words = split_words(column);
  words.resize(std::min(words.size(), kWordsMax));
  const std::span<const std::string> all(words);
  std::vector<Phrase> out;
  for (std::size_t first = 0; first < all.size(); ++first) {
    for (std::size_t size = 1; size <= std::min(kPhraseWordsMax, all.size() - first); ++size) {
      const auto before = all.first(first), after = all.subspan(first + size);
      const bool ends = std::ranges::all_of(after, is_qualifier);
      out.push_back({joined(all.subspan(first, size)), ends, ends && std::ranges::all_of(before, is_qualifier),
                     std::ranges::any_of(before, is_whose) || std::ranges::any_of(after, is_whose)});
    }
  }
  return out;
}

bool stands_right(const Phrase& phrase, Match match, bool of_people) {
  switch (match) {
    case Match::anywhere:
      return true;
    case Match::ending:
      return phrase.ends_name;
    case Match::whole:
      return phrase.is_whole;
    case Match::personal:
      return phrase.is_whole && (of_people || phrase.says_whose);
  }
  return false;
}

std::optional<Category> category_by_values(const SourceColumn& column) {
  if (column.sql_type == "inet" || column.sql_type == "cidr")
    return Category{"user.device.ip_address", "an IP address"};
  if (column.sql_type == "macaddr") return Category{"user.device.device_id", "a MAC address"};
  if (!is_text(column.type)) return std::nullopt;
  switch (shape_of_values(column.sample)) {
    case ValueShape::password_hash:
      return Category{std::string(kPassword), "it holds password hashes"};
    case ValueShape::token:
      return Category{std::string(kCredentials), "it holds tokens or private keys"};
    case ValueShape::email:
      return Category{"user.contact.email", "it holds e-mail addresses"};
    case ValueShape::ip_address:
      return Category{"user.device.ip_address", "it holds IP addresses"};
    case ValueShape::iban:
      return Category{"user.financial.bank_account", "it holds IBANs"};
    case ValueShape::phone_number:
      return Category{"user.contact.phone_number", "it holds telephone numbers"};
    case ValueShape::unknown:
      break;
  }
  return std::nullopt;
}

/// In a table of tokens or sessions, the secret often has a plain name, or is the primary key.
bool is_secret_by_table(const SourceTable& table, const SourceColumn& column) {
  const Words names = table_words(table.name);
  constexpr std::string_view kSecretTables =
      "token session credential key apikey otp totp totpdevice password secret verification reset mfa authenticator "
      "emailconfirmation secondfactor twofactor recoverycode backupcode oauthauthdata incomingwebhook "
      "authorizationcode";
  bool holds_secrets = false;
  for (std::size_t at = 0; at < names.size(); ++at) {
    holds_secrets = holds_secrets || is_listed_noun(names[at], kSecretTables) ||
                    (at > 0 && is_listed_noun(names[at - 1] + names[at], kSecretTables));
  }
  const std::string name = joined(split_words(column.name));
  if (!fits(Holds::secret, column.type)) return false;
  // Whoever knows a webhook's URL can usually post to it.
  if (name == "url" && is_same_noun(table_noun(table.name), "webhook")) return true;
  if (is_listed(name, "code key") && is_listed_noun(table_noun(table.name), "invite invitation")) return true;
  if (is_listed(name, "endpoint auth keys data") && any_listed(names, "push webpush") &&
      is_same_noun(names.back(), "subscription"))
    return true;
  if (is_listed(name, "hash digest") && person_noun(table_noun(table.name)) != PersonNoun::none) return true;
  return holds_secrets && is_listed(name,
                                    "id sid sessionid key value code hash digest hashedkey keyhash keydata keyjson "
                                    "data payload sessiondata parent");
}

/// True for the things that people make in an application.
bool is_work(const std::string& noun) {
  return is_listed_noun(noun,
                        "repository repo project board task milestone label release package branch commit pull tag "
                        "page wiki channel album folder file dashboard workflow webhook mirror");
}

/// True for "ingest_key". The keys that only name or sort something are few, whereas secret ones can have any name.
bool is_unexplained_key(const SourceColumn& column, const Words& words) {
  if (words.size() < 2 || words.back() != "key" || !fits(Holds::secret, column.type)) return false;
  const std::string& kind = words[words.size() - 2];
  return person_noun(kind) == PersonNoun::none && topic_of(kind).category.empty() && !is_work(kind) &&
         !is_listed(kind,
                    "public pub primary foreign composite unique sort partition row cache lookup idempotency "
                    "translation config meta option field input output storage object image product item state");
}

/// An "address" is not always a postal one. Nothing if it seems to be.
std::optional<Category> category_of_other_address(const SourceTable& table, const SourceColumn& column) {
  if (any_listed(table_words(table.name), "email emails"))
    return Category{"user.contact.email", "an e-mail address, by its table's name"};
  const bool has_email = std::ranges::any_of(column.sample, [](const std::string& value) {
    return shape_of_values(std::span(&value, 1)) == ValueShape::email;
  });
  if (!has_email && std::ranges::count(table.columns, std::string("medium"), &SourceColumn::name) == 0)
    return std::nullopt;
  return Category{std::string(kUnsureCategory), "it seems to mix e-mail addresses with other kinds of address"};
}

/// "state" is a part of an address only next to other parts.
bool is_state_of_address(const SourceTable& table, const Words& words) {
  if (words.empty() || !is_listed(words.back(), "state estado")) return false;
  if (!std::ranges::all_of(std::span(words).first(words.size() - 1), is_qualifier)) return false;
  const std::string prefix = joined(std::span(words).first(words.size() - 1));
  return std::ranges::any_of(table.columns, [&](const SourceColumn& other) {
    const auto category = category_by_name(other.name, other.type, false);
    return category && agreement::covers("user.contact.address", category->name) &&
           joined(split_words(other.name)).starts_with(prefix);
  });
}

/// Columns that say when a row was made or what state it is in. They reveal as much as the row's existence.
bool is_bookkeeping(const SourceColumn& column, const Words& words) {
  constexpr std::string_view kEvents =
      "created updated modified deleted inserted create update joined registered signup login sign seen active "
      "confirmed "
      "confirmation verified expires expired expiry expire revoked locked sent reset remember erstellt angelegt "
      "geandert "
      "registriert seit creation inscription alta registro creado creazione registrazione aangemaakt utworzenia";
  constexpr std::string_view kStates =
      "active activebool enabled disabled admin staff superuser verified confirmed approved locked deleted suspended "
      "status state role type kind count attempts version aktiv actif activo attivo actief statut estado stato";
  if (words.empty()) return false;
  if (is_listed(joined(words), "createat updateat deleteat createdat updatedat deletedat expiresat")) return true;
  const bool is_unix_time = column.type == FieldType::integer && is_listed(words.back(), "at ts unix timestamp");
  if (column.type == FieldType::time || column.type == FieldType::date || is_unix_time) {
    return any_listed(words, kEvents) || is_listed(joined(words), "at date time timestamp datum fecha data");
  }
  if (column.type == FieldType::json || column.type == FieldType::bytes) return false;
  // "asylum_status" is no bookkeeping, so every word must be known.
  return is_listed(words.back(), kStates) && std::ranges::all_of(words, [&](const std::string& word) {
           return is_listed(word, kStates) || is_listed(word, kEvents) || is_qualifier(word) ||
                  is_listed(word, "is in failed email");
         });
}

/// Works are often shared, so they are a topic only for categories, and not for ownership.
Topic topic_of_columns(const SourceTable& table) {
  const Topic topic = topic_of(table.name);
  return topic.category.empty() && std::ranges::any_of(table_words(table.name), is_work)
             ? Topic{"user.content", "what people made"}
             : topic;
}

/// The "name" of a project or a video is its title. That of a comment or a guest is a person's.
bool is_title(const SourceTable& table, const SourceColumn& column, const Words& words) {
  const std::string noun = table_noun(table.name);
  if (!is_text(column.type) || words.empty() || !is_listed(words.back(), "name title description")) return false;
  const auto is_about_row = [&](const std::string& word) {
    return is_listed(word, "lower tag") || is_same_noun(word, noun);
  };
  return std::all_of(words.begin(), words.end() - 1, is_about_row) &&
         (is_work(noun) || is_listed_noun(noun, "video playlist issue attachment key token job artifact"));
}

/// True for the ids, counts, switches and modes with which software runs. "num_children" and "is_vegan" describe a
/// person instead, so a name must have a word of software.
bool is_technical(const SourceColumn& column, const Words& words) {
  if (words.empty()) return false;
  if (column.type == FieldType::boolean) {
    return any_listed(words,
                      "allow enable enabled notify show hide hidden visible private public primary default archived "
                      "activated restricted pinned login password avatar autoplay admin");
  }
  if (column.type == FieldType::integer) {
    const auto is_activity = [](const std::string& word) {
      const std::string_view topic = topic_of(word).category;
      return is_listed(topic, "user.content user.content.private user.behavior user.social") ||
             is_listed_noun(word, "repo project team member download file");
    };
    return (is_counter(words) && std::ranges::any_of(words, is_activity)) ||
           is_listed(words.back(), "unix mode visibility quota sorting priority revision");
  }
  return is_text(column.type) &&
         (any_listed(words, "sha checksum etag mimetype encoding") || words.back() == "version");
}

/// The "mb" of "mb_login" only abbreviates the table, if the primary key has it too.
std::optional<Category> category_after_prefix(const SourceTable& table, std::size_t column) {
  if (table.primary_key.empty()) return std::nullopt;
  const std::size_t id = table.primary_key.front();
  if (bare_words(table, id) == split_words(table.columns[id].name)) return std::nullopt;
  return category_by_name(fmt::format("{}", fmt::join(bare_words(table, column), "_")), table.columns[column].type,
                          true);
}

/// Whether a column is what its table is about. Free text in a table of orders can be anything, so it is not.
bool is_on_topic(const SourceColumn& column, const Words& words, const Topic& topic) {
  if (topic.category.empty() || words.empty()) return false;
  if (is_sensitive(topic.category)) return true;
  if (column.type == FieldType::json || column.type == FieldType::bytes) return false;
  // In a table of names and values, a value can be a password.
  if (topic.category == "user.account.settings") return !is_listed(words.back(), "value val wert valeur valor");
  if (!is_text(column.type) && column.type != FieldType::text_list) return true;
  if (column.sql_type == "enum") return true;
  if (agreement::covers("user.content", topic.category)) {
    if (is_listed(words.back(),
                  "title subject body text content message comment slug summary description caption tags url uri titel "
                  "inhalt raw html markdown excerpt filename path ref branch color pattern patterns license topics"))
      return true;
  }
  return is_listed(
      words.back(),
      "status state type kind method currency sku product item plan action event scope scopes provider visibility "
      "artikel produkt wahrung waehrung produit devise producto prodotto");
}

}  // namespace

std::optional<Category> category_by_name(std::string_view column, FieldType type, bool of_people) {
  const std::vector<Phrase> phrases = phrases_of(column);
  for (const CategoryRule& rule : kRules) {
    const auto matches = [&](const Phrase& phrase) {
      return stands_right(phrase, rule.match, of_people) && is_listed(phrase.text, rule.phrases);
    };
    if (fits(rule.holds, type) && std::ranges::any_of(phrases, matches)) {
      return Category{std::string(rule.category), fmt::format("named like {}", rule.what)};
    }
  }
  // PostgreSQL folds an unquoted MfaSecret into one word.
  const std::string name = joined(split_words(column));
  if (fits(Holds::secret, type) && (name.ends_with("secret") || name.ends_with("token") || name.ends_with("password")))
    return Category{std::string(name.ends_with("password") ? kPassword : kCredentials), "named like a secret"};
  return std::nullopt;
}

Category category_of_rows(const SourceTable& table, bool of_people) {
  if (of_people) return {"user.account", "part of the person's account"};
  const Topic topic = topic_of_columns(table);
  if (topic.category.empty()) return {"user.behavior", "part of a row about the person"};
  return {std::string(topic.category), fmt::format("the table is about {}", topic.what)};
}

Category category_of(const SourceTable& table, std::size_t column, bool of_people) {
  const SourceColumn& own = table.columns[column];
  const Topic topic = of_people ? Topic() : topic_of_columns(table);
  const auto by_values = category_by_values(own);
  auto by_name = category_by_name(own.name, own.type, of_people || topic.category == "user.contact.address");
  if (!by_name && of_people) by_name = category_after_prefix(table, column);
  if (by_name && is_secret(by_name->name)) return *by_name;
  if (by_values && is_secret(by_values->name)) return *by_values;
  if (is_secret_by_table(table, own)) return {std::string(kCredentials), "probably a secret, by its table's name"};
  // A user name that is an e-mail address must fall under the prohibitions on e-mail addresses.
  if (by_values && !(by_name && (is_sensitive(by_name->name) || by_name->name == "user.contact.fax_number"))) {
    return by_name && by_name->name == by_values->name ? *by_name : *by_values;
  }
  if (by_name && by_name->name == "user.contact.address")
    return category_of_other_address(table, own).value_or(*by_name);
  // Settings in JSON can hold a password.
  if (by_name && (by_name->name != "user.account.settings" || own.type != FieldType::json)) return *by_name;
  const Words words = split_words(own.name);
  if (is_text(own.type) && is_state_of_address(table, words)) {
    return {"user.contact.address.state", "named like a state, next to an address"};
  }
  if (is_unexplained_key(own, words)) return {std::string(kCredentials), "named like a key, so it may be a secret"};
  const auto identified = identified_by(own.name);
  const bool is_own_id = identified && (identified->empty() || names_table(*identified, table.name));
  const bool is_other_id = identified && !topic.category.empty();
  if (is_own_id || is_other_id || is_bookkeeping(own, words) || is_on_topic(own, words, topic) ||
      is_technical(own, words) || is_title(table, own, words)) {
    return category_of_rows(table, of_people);
  }
  const bool is_open = own.type == FieldType::json || own.type == FieldType::bytes ||
                       any_listed(words, "note notes comment comments remarks description bemerkung notiz");
  return {std::string(kUnsureCategory), is_open ? "it can hold anything" : "the name does not show what it holds"};
}

bool is_secret(std::string_view category) {
  return agreement::covers(kPassword, category) || agreement::covers(kCredentials, category);
}

bool is_sensitive(std::string_view category) {
  static constexpr std::array<std::string_view, 10> kSensitive{"user.health_and_medical",
                                                               "user.biometric",
                                                               "user.authorization.biometric",
                                                               "user.criminal_history",
                                                               "user.government_id",
                                                               "user.financial.credit_card",
                                                               "user.demographic.religious_belief",
                                                               "user.demographic.race_ethnicity",
                                                               "user.demographic.political_opinion",
                                                               "user.demographic.sexual_orientation"};
  return std::ranges::any_of(kSensitive,
                             [category](std::string_view each) { return agreement::covers(each, category); });
}

}  // namespace holdfast::importer::draft
