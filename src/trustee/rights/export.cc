// Everything held on a subject, for the subject: what GDPR articles 15 and 20 ask for.
#include <boost/json.hpp>
#include <map>

#include "base/json.h"
#include "disclosure/value.h"
#include "trustee/impl.h"
#include "trustee/rights/rights.h"
#include "trustee/rights/subject_history.h"

namespace holdfast::trustee {
namespace {

namespace json = boost::json;

/// Fields in the clear, under the names that the newest agreement that has them gives them; each value as it was
/// deposited, also where the agreement has given its field another type since.
Result<void> append_record(std::string& out, const agreement::Collection* collection, const vault::Record& record) {
  bool first = true;
  const auto name = [&](std::string_view text) {
    if (!std::exchange(first, false)) out.push_back(',');
    append_json_string(out, text);
    out.push_back(':');
  };
  for (const vault::FieldValue& value : record.values) {
    const agreement::Field* field = nullptr;
    if (collection != nullptr) {
      for (const agreement::Field& known : collection->fields) {
        if (known.tag == value.tag) field = &known;
      }
    }
    Bytes tag;
    put_u32(tag, value.tag);
    name(field != nullptr ? field->name : "undeclared-" + to_hex(tag));
    const auto type = disclosure::stored_type(value.value);
    if (!type || !disclosure::append_json(out, *type, value.value)) {
      append_json_string(out, to_base64(value.value));
    }
  }
  return {};
}

class Writer {
 public:
  explicit Writer(const Declared& declared) : declared_(declared) {}

  bool record(vault::CollectionId id, const vault::StoredRecord& stored) {
    open(id);
    out_ += "{\"deposited\":\"" + to_rfc3339(stored.deposited) + "\",\"fields\":{";
    return close_fields(id, stored.record);
  }
  bool row(vault::CollectionId id, const vault::StoredRow& stored) {
    open(id);
    out_ += "{\"key\":";
    append_json_string(out_, stored.key);
    out_ += ",\"deposited\":\"" + to_rfc3339(stored.deposited) + "\",\"fields\":{";
    return close_fields(id, stored.record);
  }
  std::string take() {
    if (current_) out_ += "]}";
    return std::move(out_);
  }
  Result<void> failed;

 private:
  void open(vault::CollectionId id) {
    if (current_ == id) {
      out_.push_back(',');
      return;
    }
    if (current_) out_ += "]},";
    current_ = id;
    const agreement::Collection* collection = declared_.find(id);
    Bytes tag;
    put_u32(tag, id);
    append_json_string(out_, collection != nullptr ? collection->name : "undeclared-" + to_hex(tag));
    out_ += ":{\"categories\":{";
    bool first = true;
    if (collection != nullptr) {
      for (const agreement::Field& field : collection->fields) {
        if (!std::exchange(first, false)) out_.push_back(',');
        append_json_string(out_, field.name);
        out_.push_back(':');
        append_json_string(out_, field.category);
      }
      out_ += "},\"kept-for-seconds\":" + std::to_string(collection->keep.count());
    } else {
      out_.push_back('}');
    }
    out_ += ",\"records\":[";
  }
  bool close_fields(vault::CollectionId id, const vault::Record& record) {
    failed = append_record(out_, declared_.find(id), record);
    out_ += "}}";
    return failed.has_value();
  }

  const Declared& declared_;
  std::string out_;
  std::optional<vault::CollectionId> current_;
};

json::array list_choices(const std::map<std::string, ledger::Choice>& chosen, const SubjectHistory::ChosenAt& at) {
  json::array out;
  for (const auto& [use, choice] : chosen) {
    const auto since = at.find(use);
    if (since == at.end()) continue;  // it came while this was made
    out.push_back(json::object{{"use", use}, {"choice", to_string(choice)}, {"since", to_rfc3339(since->second)}});
  }
  return out;
}

}  // namespace

Task<Disclosure> Rights::export_subject(Caller caller, std::string subject_id) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<Disclosure> {
    HF_TRY(const auto active, impl_->active());
    const auto party = impl_->serves(*active, caller, subject_id);
    if (!party) {
      impl_->refuse(caller, "export", {}, party.error());
      return tl::unexpected<Error>(party.error());
    }
    HF_TRY(const vault::Subject subject, impl_->open_known(subject_id));
    const agreement::Plan& plan = *active->plan;

    const auto declared = impl_->declared();
    Writer writer(*declared);
    HF_CHECK(impl_->vault->read_all(
        subject, [&](vault::CollectionId id, const vault::StoredRecord& stored) { return writer.record(id, stored); },
        [&](vault::CollectionId id, const vault::StoredRow& stored) { return writer.row(id, stored); }));
    HF_CHECK(std::move(writer.failed));
    HF_TRY(const SubjectHistory history,
           read_history(*impl_->role.leader().subject_index, *declared, subject.pseudonym()));
    const auto chosen = impl_->state->ledger([&](const auto& l) { return l.choices(subject.pseudonym()); });

    Disclosure out;
    out.payload = "{\"subject\":";
    append_json_string(out.payload, subject_id);
    out.payload += ",\"pseudonym\":\"" + to_base64url(subject.pseudonym().view()) + "\",\"agreement\":";
    append_json_string(out.payload, plan.agreement);
    out.payload += ",\"version\":" + std::to_string(plan.version);
    out.payload += ",\"exported\":\"" + to_rfc3339(impl_->clock.now()) + "\"";
    const bool restricted = impl_->state->ledger([&](const auto& l) { return l.restricted(subject.pseudonym()); });
    out.payload += std::string(",\"restricted\":") + (restricted ? "true" : "false");
    out.payload += ",\"choices\":" + json::serialize(list_choices(chosen, history.chosen_at));
    out.payload += ",\"collections\":{" + writer.take() + "},\"recipients\":" + json::serialize(history.recipients);
    out.payload += ",\"channels\":" + json::serialize(standing_channels(*declared, plan.version));
    if (const json::array workloads = list_workloads(*declared, plan.version); !workloads.empty()) {
      out.payload += ",\"workloads\":" + json::serialize(workloads);
    }
    out.payload += ",\"entries\":" + json::serialize(history.entries) + "}";

    Salted proof = salted(out.payload);
    HF_TRY(const auto appended,
           impl_->append_now(*party, evidence::SubjectExported{subject.pseudonym(), proof.digest, out.payload.size()}));
    out.salt = std::move(proof.salt);
    out.receipt = appended.index;
    return out;
  });
}

}  // namespace holdfast::trustee
