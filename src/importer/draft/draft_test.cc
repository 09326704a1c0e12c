#include <gtest/gtest.h>

#include <algorithm>
#include <sstream>

#include "agreement/trial.h"
#include "importer/draft/corrections.h"
#include "importer/draft/document.h"
#include "importer/draft/erasure_sql.h"
#include "importer/draft/file_types.h"
#include "importer/draft/import_commands.h"
#include "importer/draft/keys.h"
#include "importer/draft/words.h"

namespace holdfast::importer::draft {
namespace {

std::vector<std::string> split_at(const std::string& text, char separator) {
  std::vector<std::string> out;
  std::istringstream stream(text + separator);
  for (std::string part; std::getline(stream, part, separator);) out.push_back(part);
  return out;
}

/// `text` has a line for each row, and semicolons between the cells.
SourceTable file_of(const std::string& name, const std::string& text) {
  SourceTable table{.name = name, .label = name + ".csv", .path = name + ".csv", .sample_is_whole = true};
  std::vector<TableRow> rows;
  for (const std::string& line : split_at(text, '\n')) rows.push_back({rows.size() + 1, split_at(line, ';'), {}});
  for (const std::string& column : rows.front().cells) table.columns.push_back({.name = column});
  infer_types(table, std::span(rows).subspan(1), false);
  return table;
}

struct Drafting {
  explicit Drafting(std::vector<SourceTable> tables, const Corrections& corrections = {})
      : source{"test", "", std::move(tables)} {
    EXPECT_TRUE(apply_corrections(source, corrections));
    infer_keys(source);
    proposal = propose(source).value_or(Proposal());
  }
  std::vector<std::string> commands() const { return import_commands(source, proposal, {}, "UTC").lines; }
  agreement::Checked checked() const {
    using agreement::Role;
    const Answers answers{"test",
                          "NO",
                          "5y",
                          {{"a", Role::operator_, "NO"}, {"b", Role::trustee, "NO"}, {"c", Role::overseer, "NO"}},
                          "a"};
    return agreement::check_trial(write_document(source, proposal, answers), {}, {});
  }

  Source source;
  Proposal proposal;
};

std::string category_in(const std::string& table, const std::string& column, FieldType type = FieldType::text) {
  return category_of({.name = table, .columns = {{.name = column, .type = type}}}, 0, table == "users").name;
}

SourceColumn typed(const std::string& column) { return file_of("any", column).columns.front(); }

TEST(DraftErasure, names_the_tables_that_a_step_changes_and_not_those_that_it_joins) {
  Drafting drafting({file_of("users", "id;email\n1;a@example.org\n2;b@example.org"),
                     file_of("blogs", "id;user_id;title\n7;1;A\n8;2;B\n9;2;C"),
                     file_of("logs", "id;blog_id;body\n4;7;A\n5;8;B\n6;8;C")});
  for (SourceTable& table : drafting.source.tables) table.engine = Engine::mysql;
  drafting.source.tables[1].foreign_keys = {{{1}, 0, {0}}};
  drafting.source.tables[2].foreign_keys = {{{1}, 1, {0}}};
  std::vector<std::size_t> changed;
  for (const ErasureStep& step : erasure_steps(drafting.source, propose(drafting.source).value(), 0))
    changed.append_range(step.changed_tables);
  EXPECT_EQ(changed, (std::vector<std::size_t>{2, 1, 0}));
}

TEST(DraftWords, splits_any_spelling) {
  EXPECT_EQ(split_words("billingAddress2"), (Words{"billing", "address", "2"}));
  EXPECT_EQ(split_words("IPAddress"), (Words{"ip", "address"}));
  EXPECT_EQ(split_words("Straße / Hausnr."), (Words{"strasse", "hausnr"}));
  EXPECT_EQ(split_words("Τηλέφωνο"), Words{"tilefono"});
  EXPECT_EQ(split_words("顧客ID"), (Words{"?", "id"}));
}

TEST(DraftWords, finds_what_an_id_identifies) {
  EXPECT_EQ(identified_by("ID"), Words());
  EXPECT_EQ(identified_by("Kundennummer"), Words{"kunden"});
  EXPECT_EQ(identified_by("N° de client"), Words{"client"});
  EXPECT_EQ(identified_by("prepaid"), std::nullopt);
  EXPECT_EQ(identified_by("number_of_children"), std::nullopt);
}

TEST(DraftWords, a_counter_identifies_nothing) {
  for (const char* name :
       {"num_users", "numFollowers", "nr_active_members", "users_num", "num_people", "total_user_num"})
    EXPECT_EQ(identified_by(name), std::nullopt) << name;
  EXPECT_EQ(identified_by("num_client"), Words{"client"});
  EXPECT_EQ(identified_by("users_id"), Words{"users"});
}

TEST(DraftWords, names_are_valid_and_distinct) {
  Names names;
  for (const auto& [wanted, name] : std::vector<std::pair<std::string, std::string>>{{"E-Mail", "e_mail"},
                                                                                     {"e mail", "e_mail_2"},
                                                                                     {"no", "column_no"},
                                                                                     {"Subject", "column_subject"},
                                                                                     {"2fa", "column_2_fa"},
                                                                                     {"氏名", "column"}}) {
    EXPECT_EQ(names.take(wanted, "column"), name);
  }
  EXPECT_LE(names.take(std::string(300, 'x'), "column").size(), 64u);
}

TEST(DraftCategories, reads_several_languages) {
  for (const auto& [category, columns] : std::vector<std::pair<std::string, std::string>>{
           {"user.contact.email", "E-Mail-Adresse;Adresse e-mail;Correo electrónico;unconfirmed_email;E-post"},
           {"user.name.last", "Nachname;Nom de famille;Apellidos;Cognome;Nazwisko;Příjmení;Επώνυμο"},
           {"user.contact.phone_number", "Téléphone portable;Telefoonnummer;Numer telefonu;Телефон;home_phone"},
           {"user.contact.address.postal_code", "PLZ;Code postal;Código postal;CAP;Kod pocztowy"},
           {"user.demographic.date_of_birth", "Geburtsdatum;Date de naissance;Data di nascita;Födelsedatum"},
           {"user.authorization.password", "encrypted_password;Mot de passe;Contraseña;Hasło;passwordHash"},
           {"user.authorization.credentials", "reset_password_token;otp_secret;apiKey;SecurityStamp"}}) {
    for (const std::string& column : split_at(columns, ';'))
      EXPECT_EQ(category_in("users", column), category) << column;
  }
}

TEST(DraftCategories, a_familiar_word_is_not_enough) {
  EXPECT_EQ(category_in("users", "email_subject"), kUnsureCategory);
  EXPECT_EQ(category_in("users", "asylum_status"), kUnsureCategory);
  EXPECT_EQ(category_in("users", "is_vegan", FieldType::boolean), kUnsureCategory);
  EXPECT_EQ(category_in("orders", "product_name"), kUnsureCategory);
  EXPECT_EQ(category_in("orders", "note"), kUnsureCategory);
  EXPECT_EQ(category_in("orders", "state"), "user.behavior.purchase_history");
  EXPECT_EQ(category_in("users", "reset_password_sent_at", FieldType::time), "user.account");
  EXPECT_EQ(category_in("posts", "title"), "user.content");
  EXPECT_EQ(category_in("users", "title"), "user.job_title");
}

TEST(DraftCategories, second_factors_are_secrets) {
  for (const auto& [table, column] :
       std::vector<std::pair<std::string, std::string>>{{"recovery_codes", "code"},
                                                        {"user_second_factors", "data"},
                                                        {"mfa_authenticator", "data"},
                                                        {"account_emailconfirmation", "key"}}) {
    EXPECT_TRUE(is_secret(category_in(table, column))) << table;
  }
  EXPECT_FALSE(is_secret(category_in("discount_codes", "code")));
  EXPECT_FALSE(is_secret(category_in("risk_factors", "value")));
}

TEST(DraftCategories, a_key_is_a_secret_unless_its_name_explains_it) {
  for (const char* name : {"streamKey", "ingest_key", "nonce"})
    EXPECT_TRUE(is_secret(category_in("lives", name))) << name;
  for (const char* name : {"publicKey", "setting_key", "customer_key"})
    EXPECT_FALSE(is_secret(category_in("lives", name))) << name;
}

TEST(DraftCategories, tells_the_workings_of_software_from_facts_about_people) {
  EXPECT_EQ(category_in("users", "num_followers", FieldType::integer), "user.account");
  EXPECT_EQ(category_in("users", "num_children", FieldType::integer), kUnsureCategory);
  EXPECT_EQ(category_in("projects", "name"), "user.content");
  EXPECT_EQ(category_in("project_comments", "name"), kUnsureCategory);
}

TEST(DraftCategories, values_show_what_a_name_hides) {
  const SourceTable table = file_of(
      "users",
      "login;x;y\nann@example.org;none;DE89 3704 0044 0532 0130 00\nbo@example.org;$2y$10$abcdefghijklmnopqrstuv;");
  EXPECT_EQ(category_of(table, 0, true).name, "user.contact.email");
  EXPECT_EQ(category_of(table, 1, true).name, "user.authorization.password");
  EXPECT_EQ(category_of(table, 2, true).name, "user.financial.bank_account");
}

TEST(DraftTypes, follow_all_values) {
  EXPECT_EQ(typed("x\n1\nNULL\n-20").type, FieldType::integer);
  EXPECT_EQ(typed("x\n1\n1.234,50").type, FieldType::decimal);
  EXPECT_EQ(typed("x\n2026-01-01T10:00:00Z").type, FieldType::time);
  EXPECT_TRUE(typed("x\n2026-01-01 10:00").needs_zone);
  EXPECT_EQ(typed("reset_password_sent_at\n2026-01-01 10:00").type, FieldType::time);
  EXPECT_EQ(typed("x\n01.02.1990").type, FieldType::date);
  EXPECT_EQ(typed("x\nJa\nnein").yes_no, "ja/nein");
  EXPECT_EQ(typed("x\n{a,b}\n{}").type, FieldType::text_list);
  EXPECT_EQ(typed("x\n{\"a\": 1}").type, FieldType::json);
  EXPECT_EQ(typed("x\na\x1b").type, FieldType::raw_text);
}

TEST(DraftTypes, what_could_be_misread_stays_text) {
  for (const char* column : {"x\n0171\n12", "x\n+4930123", "zip\n12345", "order_id\n7", "x\n1.200\n3",
                             "birthday\n01/02/1990", "gender\nf\nf", "country\nNO"}) {
    EXPECT_EQ(typed(column).type, FieldType::text) << column;
  }
  EXPECT_FALSE(typed("birthday\n01/02/1990").type_doubt.empty());
}

TEST(DraftFiles, people_come_first_and_their_references_follow) {
  const Drafting drafting({file_of("orders", "id;customer_id;total\n1;1;2,50\n2;1;3"),
                           file_of("customers", "id;email;invited_by\n1;a@b.example;2\n2;c@d.example;")});
  EXPECT_EQ(drafting.commands(),
            (std::vector<std::string>{"holdfast import customers customers.csv --subject id --map email",
                                      "holdfast import customers customers.csv --subject id --map invited_by",
                                      "holdfast import orders orders.csv --subject customer_id"}));
  EXPECT_TRUE(drafting.checked().plan);
}

TEST(DraftFiles, two_kinds_of_people_are_never_merged) {
  const Drafting drafting({file_of("customers", "id;email\n1;a@b.example"),
                           file_of("employees", "id;email\n2;c@d.example"),
                           file_of("shifts", "id;employee_id;date\n1;2;")});
  EXPECT_EQ(drafting.proposal.collections.size(), 1u);
  EXPECT_EQ(drafting.proposal.left_out.size(), 2u);
}

TEST(DraftFiles, a_column_of_other_ids_is_not_taken_for_the_person) {
  const SourceTable people = file_of("customers", "id;customer_number;email\n1;2;a@b.example\n2;1;c@d.example");
  EXPECT_EQ(Drafting({people, file_of("orders", "id;customer_number;total\n1;1;5")}).proposal.collections.size(), 1u);
  EXPECT_EQ(Drafting({people, file_of("orders", "id;customer_id;total\n1;77;5")}).proposal.collections.size(), 1u);
  EXPECT_EQ(Drafting({people, file_of("orders", "id;payee;total\n1;1;5")},
                     {.people = {}, .owners = {"orders.payee"}, .excluded = {}, .categories = {}})
                .proposal.collections.size(),
            2u);
}

TEST(DraftFiles, rows_of_people_who_are_in_no_file) {
  const Drafting drafting({file_of("views", "subject;event;video\nu-1;e-1;v\nu-1;e-2;v")});
  EXPECT_EQ(drafting.commands(), std::vector<std::string>{"holdfast import views views.csv"});
  ASSERT_TRUE(drafting.checked().plan);
  EXPECT_EQ(drafting.checked().plan->collections.front().key, "event");
}

TEST(DraftFiles, not_everything_named_like_people_is) {
  const Drafting drafting({file_of("users", "id;email"), file_of("oauth_clients", "id;name;secret"),
                           file_of("user_agents", "id;text"), file_of("projects_users", "project_id;user_id")});
  EXPECT_EQ(drafting.proposal.people.size(), 1u);
  ASSERT_EQ(drafting.proposal.collections.size(), 2u);
  EXPECT_TRUE(drafting.proposal.collections.back().key);
}

TEST(DraftFiles, the_users_of_an_organisation_stay_separate_people) {
  const Drafting drafting({file_of("accounts", "id;first_name;last_name\nA1;a;b"),
                           file_of("users", "id;account_id;email\n1;A1;a@b.example")});
  EXPECT_EQ(drafting.proposal.people.size(), 2u);
}

TEST(DraftFiles, the_manager_of_a_customer_is_no_customer) {
  const Drafting drafting(
      {file_of("customers", "id;email;manager_id\n1;a@b.example;1"), file_of("employees", "id;email\n1;c@d.example")});
  EXPECT_FALSE(drafting.proposal.collections.front().fields.back().is_reference());
  EXPECT_EQ(drafting.proposal.unsure.size(), 1u);
}

TEST(DraftFiles, rows_of_unlisted_people_are_reported) {
  const Drafting drafting(
      {file_of("users", "id;email\n1;a@b.example"), file_of("posts", "id;user_id;title\n1;1;a\n2;99;b")});
  ASSERT_EQ(drafting.proposal.doubts.size(), 1u);
  EXPECT_TRUE(drafting.proposal.doubts.front().what.starts_with("user_id has ids that users.csv lacks"));
}

TEST(DraftReasons, agree_with_the_evidence_and_the_answers) {
  const auto table = [](const std::string& name, const std::string& link, std::size_t target, Seen seen) {
    SourceTable out{.name = name, .label = name, .primary_key = {0}};
    for (const std::string& column : {std::string("id"), link, std::string("body")})
      out.columns.push_back({.name = column, .required = true, .sql_type = "text"});
    out.foreign_keys = {{.columns = {1}, .target = target, .target_columns = {0}, .declared = false, .seen = seen}};
    return out;
  };
  Source source{"test",
                "postgres://db/test",
                {table("users", "email", 0, Seen::no), table("posts", "user_id", 0, Seen::owning),
                 table("post_parts", "post_id", 1, Seen::no)}};
  source.tables[0].foreign_keys.clear();
  source.tables[0].is_of_people = true;
  const auto is_doubted = [&source] {
    return std::ranges::any_of(propose(source).value().doubts,
                               [](const Remark& each) { return each.what.starts_with("the link is guessed"); });
  };
  const Proposal proposal = propose(source).value();
  EXPECT_TRUE(proposal.collections.at(1).reason.ends_with("as the test accounts showed)"));
  EXPECT_TRUE(proposal.collections.at(2).reason.ends_with("by its name)"));
  EXPECT_TRUE(is_doubted());
  source.tables[2].fate = Fate::remove;
  EXPECT_FALSE(is_doubted());
}

TEST(DraftDocument, no_flow_gives_an_unsure_field_and_no_export_a_secret) {
  const agreement::PlanPtr plan = Drafting({file_of("users", "id;mystery;password;religion;email")}).checked().plan;
  ASSERT_TRUE(plan);
  const agreement::Collection& users = plan->collections.front();
  EXPECT_EQ(users.fields.front().category, kUnsureCategory);
  EXPECT_EQ(users.withholdings.at(0).names, std::vector<std::string>{"password"});
  std::vector<std::string> given;
  for (const agreement::Flow& flow : plan->flows) {
    for (const auto& each : flow.gives.at(0).fields) given.push_back(flow.name + " " + users.fields[each.field].name);
  }
  EXPECT_EQ(given, (std::vector<std::string>{"service email", "login password", "sensitive religion"}));
}

TEST(DraftDocument, is_valid_at_the_edges) {
  std::string wide = "id";
  for (int i = 0; i < 300; ++i) wide += ";c" + std::to_string(i);
  for (const std::string& header : {wide, std::string("id"), std::string("id;mystery"), std::string("id;manager_id"),
                                    std::string("id;a: b # c;null;\"\r}")}) {
    const agreement::Checked checked = Drafting({file_of("users", header)}).checked();
    EXPECT_TRUE(checked.plan) << header << checked.findings.front().text();
  }
}

}  // namespace
}  // namespace holdfast::importer::draft
