#include "importer/draft/uploads.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <iterator>
#include <map>
#include <set>

#include "importer/draft/key_values.h"
#include "importer/draft/nouns.h"
#include "importer/draft/sql_text.h"
#include "importer/sql/serialised.h"

namespace holdfast::importer::draft {
namespace {

using Values = std::vector<std::string_view>;

bool is_file_noun(std::string_view word) {
  return is_listed_noun(word,
                        "file upload attachment blob avatar photo picture image img thumbnail thumb banner logo media "
                        "video clip audio recording pdf datei anhang bild foto fichier archivo imagen");
}

bool has_file_extension(std::string_view value) {
  value = value.substr(0, value.find('?'));
  const std::size_t dot = value.rfind('.');
  return dot != std::string_view::npos && value.find('\n') == std::string_view::npos && dot > 0 &&
         is_listed(joined(split_words(value.substr(dot + 1))),
                   "jpg jpeg png gif webp avif heic svg tif tiff bmp dcm mp4 m4v mov mkv webm avi m3u8 vtt srt torrent "
                   "mp3 m4a ogg opus wav flac pdf doc docx odt xls xlsx ods ppt pptx csv txt eml zip gz tar bin");
}

bool is_url(std::string_view value) { return value.starts_with("//") || value.find("://") != std::string_view::npos; }

bool is_named_like_file(const SourceTable& table, const Words& words) {
  const std::string& last = words.back();
  if (is_file_noun(last) || is_listed(last, "filename filepath dateiname")) return true;
  const bool is_place = is_listed(last, "path key url uri pfad");
  if (words.size() == 1) {
    // A video's URL is usually that of its page.
    const std::string noun = table_noun(table.name);
    return is_place && is_file_noun(noun) && (last == "path" || !is_listed_noun(noun, "video clip"));
  }
  const std::string& kind = words[words.size() - 2];
  if (last == "name") return is_listed(kind, "file blob stored");
  return is_place && (is_file_noun(kind) || is_listed(kind, "storage object disk") || joined(words) == "s3" + last);
}

bool names_files(const SourceTable& table, const Words& words, const Values& values) {
  if (words.empty() || any_listed(words, "remote external referer referrer")) return false;
  const auto most = [&](const auto& test) { return 2 * std::ranges::count_if(values, test) > std::ssize(values); };
  const auto is_content = [](std::string_view value) {
    return value.starts_with("data:") || value.find_first_of(" \n") != std::string_view::npos;
  };
  return most(has_file_extension) || (is_named_like_file(table, words) && !most(is_content));
}

UploadColumn describe(const SourceTable& table, std::size_t at, const Values& values) {
  const SourceColumn& column = table.columns[at];
  UploadColumn out{at, sql_column(table, at), "add the folders that the app puts before it, if any"};
  if (values.empty() ? any_listed(split_words(column.name), "url uri") : std::ranges::any_of(values, is_url)) {
    out.path = fmt::format("regexp_replace({}, '^([a-z0-9]+:)?//[^/]*/?|^/|[?].*', ''{})", out.path,
                           table.is_mysql() ? "" : ", 'g'");
    out.note = "the URL's path, not decoded. Exclude other sites' URLs, and remove a bucket's name";
  } else if (std::ranges::any_of(values, [](std::string_view value) { return value.starts_with('/'); })) {
    out.path =
        table.is_mysql() ? fmt::format("trim(LEADING '/' FROM {})", out.path) : fmt::format("ltrim({}, '/')", out.path);
    out.note = "remove the store's own folder, if the values begin with it";
  }
  if (std::set(values.begin(), values.end()).size() < values.size())
    out.note += ". Values repeat: exclude a placeholder with NULLIF";
  return out;
}

std::vector<UploadColumn> uploads_by_key(const SourceTable& table, std::size_t value_column) {
  std::vector<UploadColumn> out;
  if (table.columns[value_column].sql_type != "text") return out;
  for (const SampledKey& key : table.sampled_keys) {
    const Values values(key.values.begin(), key.values.end());
    if (!key.may_be_shown || values.empty() || !std::ranges::all_of(values, has_file_extension) ||
        std::ranges::any_of(values, is_structured))
      continue;
    UploadColumn& each = out.emplace_back(describe(table, value_column, values));
    // The mirror also asks the table's other rows which files they name.
    each.path = fmt::format("CASE WHEN {} THEN {} END", has_key_among(table, {key.name}), each.path);
    each.key = key.name;
  }
  return out;
}

using TextsByPath = std::map<std::string, std::vector<std::string>>;

/// A member's name can be personal, so only the usual words for files reach the draft.
bool is_file_member(std::string_view name) {
  const auto is_usual = [](const std::string& word) {
    return is_file_noun(word) || is_listed(word, "filename filepath name original path src");
  };
  return is_identifier(std::string(name)) && name.find('.') == std::string_view::npos && !split_words(name).empty() &&
         std::ranges::all_of(split_words(name), is_usual);
}

/// `folder` has a "*." for each level above. A value that is no text counts as an empty one.
void collect_texts(const boost::json::value& value, const std::string& folder, TextsByPath& out) {
  const auto visit = [&](std::string_view name, const boost::json::value& member) {
    if (sql::is_nothing(member)) return;
    const std::string text(member.is_string() ? std::string_view(member.get_string()) : "");
    out[folder + "*"].push_back(text);
    if (is_file_member(name)) out[folder + std::string(name)].push_back(text);
    collect_texts(member, folder + "*.", out);
  };
  if (const boost::json::object* const object = value.if_object()) {
    for (const auto& member : *object) visit(member.key(), member.value());
  } else if (const boost::json::array* const array = value.if_array()) {
    for (const boost::json::value& member : *array) visit("", member);
  }
}

/// The value of `key` in the row that has the same owner as `t`.
std::string original_sql(const SourceTable& table, const KeyValueColumns& pair, const Columns& owner,
                         const std::string& key) {
  std::string condition = fmt::format("{} = '{}'", sql_column(table, pair.key, "o"), key);
  for (const std::size_t at : owner)
    condition += fmt::format(" AND {} = {}", sql_column(table, at, "o"), sql_column(table, at));
  return fmt::format("(SELECT min({}) FROM {} o WHERE {})", sql_column(table, pair.value, "o"), sql_name(table),
                     condition);
}

}  // namespace

bool is_decided(const SourceTable& table, const UploadColumn& upload) {
  return table.columns[upload.column].fate == Fate::unrelated ||
         std::ranges::any_of(table.seen_uploads, [&upload](const SeenUpload& each) {
           return std::ranges::count(each.columns, upload.column) > 0 && (!each.kind || each.kind->value == upload.key);
         });
}

bool seems_to_list_files(const SampledKey& key) {
  return std::ranges::any_of(key.values, [](std::string_view value) {
    if (!is_structured(value)) return false;
    for (std::size_t end = value.find('"'); end != std::string_view::npos; end = value.find('"')) {
      if (has_file_extension(value.substr(0, end))) return true;
      value.remove_prefix(end + 1);
    }
    return false;
  });
}

std::vector<UploadList> upload_lists(const SourceTable& table, const Columns& owner) {
  std::vector<UploadList> out;
  const std::optional<KeyValueColumns> pair = key_value_columns(table);
  if (!pair) return out;
  const std::vector<UploadColumn> originals = uploads_by_key(table, pair->value);
  for (const SampledKey& key : table.sampled_keys) {
    if (!key.may_be_shown) continue;
    TextsByPath texts;
    for (const std::string& value : key.lists) {
      const auto document = sql::read_serialised(value);
      if (document && document->is_structured()) collect_texts(*document, "", texts);
    }
    for (const auto& [names, found] : texts) {
      // A URL needs a decision about its host, and any other value would pause an erasure.
      if (!std::ranges::all_of(found, has_file_extension) || std::ranges::any_of(found, is_url)) continue;
      const bool has_folder =
          std::ranges::any_of(found, [](std::string_view name) { return name.find('/') != std::string_view::npos; });
      // Such a member repeats the original's path.
      if (names == "file" && !originals.empty()) continue;
      const std::string siblings = names.substr(0, names.rfind('.') + 1) + "*";
      if (names != siblings && !out.empty() && out.back().key == key.name && out.back().names == siblings) continue;
      out.push_back(
          {key.name,
           fmt::format("CASE WHEN {} THEN {} END", has_key_among(table, {key.name}),
                       sql_column_text(table, pair->value)),
           names, has_folder || originals.size() != 1 ? "" : original_sql(table, *pair, owner, originals.front().key)});
    }
  }
  return out;
}

std::vector<UploadColumn> upload_columns(const SourceTable& table) {
  const std::optional<KeyValueColumns> pair = table.sampled_keys.empty() ? std::nullopt : key_value_columns(table);
  std::vector<UploadColumn> out = pair ? uploads_by_key(table, pair->value) : std::vector<UploadColumn>(), labels;
  bool has_path = false;
  for (std::size_t at = 0; at < table.columns.size(); ++at) {
    const SourceColumn& column = table.columns[at];
    if (column.sql_type != "text" || !column.unusable.empty() || (pair && at == pair->value)) continue;
    const auto is_link = [at](const ForeignKey& key) { return key.declared && key.columns == Columns{at}; };
    if (std::ranges::any_of(table.foreign_keys, is_link)) continue;
    Values values(column.sample.begin(), column.sample.end());
    std::erase(values, std::string_view());
    const Words words = split_words(column.name);
    if (!names_files(table, words, values)) continue;
    const std::string name = joined(words);
    has_path = has_path || is_listed(name, "path key filepath filekey storagepath storagekey objectkey s3key");
    const bool is_label = is_listed(name, "name title displayname originalname originalfilename");
    (is_label ? labels : out).push_back(describe(table, at, values));
  }
  // The name that a file had on the uploader's computer could be that of another file in the store.
  std::erase_if(out, [&](const UploadColumn& each) {
    return has_path && joined(split_words(table.columns[each.column].name)) == "filename";
  });
  if (!out.empty()) return out;
  for (UploadColumn& each : labels)
    each.note = "this may be only the uploader's name for it. Use the path that the app builds";
  return labels;
}

}  // namespace holdfast::importer::draft
