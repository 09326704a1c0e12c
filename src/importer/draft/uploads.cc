#include "importer/draft/uploads.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <set>

#include "importer/draft/key_values.h"
#include "importer/draft/nouns.h"
#include "importer/draft/sql_text.h"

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

}  // namespace

bool has_lists_of_files(const SourceTable& table) {
  const auto lists_file = [](std::string_view value) {
    if (!is_structured(value)) return false;
    for (std::size_t end = value.find('"'); end != std::string_view::npos; end = value.find('"')) {
      if (has_file_extension(value.substr(0, end))) return true;
      value.remove_prefix(end + 1);
    }
    return false;
  };
  return std::ranges::any_of(table.sampled_keys,
                             [&](const SampledKey& key) { return std::ranges::any_of(key.values, lists_file); });
}

std::vector<UploadColumn> upload_columns(const SourceTable& table) {
  const std::optional<KeyValueColumns> pair = table.sampled_keys.empty() ? std::nullopt : key_value_columns(table);
  std::vector<UploadColumn> out = pair ? uploads_by_key(table, pair->value) : std::vector<UploadColumn>(), labels;
  bool has_path = false;
  for (std::size_t at = 0; at < table.columns.size(); ++at) {
    const SourceColumn& column = table.columns[at];
    if (column.sql_type != "text" || !column.unusable.empty() || (pair && at == pair->value)) continue;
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
