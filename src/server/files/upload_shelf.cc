#include "server/files/upload_shelf.h"

#include <fcntl.h>
#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <set>
#include <sstream>

#include "base/clock.h"
#include "base/disk_space.h"
#include "base/file.h"
#include "base/pause.h"
#include "base/process.h"
#include "base/size_text.h"
#include "protocol/uploads.h"

namespace holdfast::server {
namespace {

constexpr std::size_t kShelfItemsMax = 2048, kUploadWordBytesMax = 80;
/// A file is named WORKLOAD~NAME~TAG, and has this ending until it is complete.
constexpr const char* kPartialEnding = "~part";

bool is_upload_word(std::string_view word) {
  return !word.empty() && word.size() <= kUploadWordBytesMax && std::ranges::all_of(word, [](unsigned char c) {
    return c < 128 && (std::isalnum(c) != 0 || c == '-' || c == '_' || c == '.');
  });
}

}  // namespace

UploadShelf::UploadShelf(std::string folder, std::uint64_t bytes_max)
    : folder_(std::move(folder)), bytes_max_(bytes_max), sweeper_([this](const std::stop_token& stop) {
        for (bool goes_on = true; goes_on; goes_on = pause_for(std::chrono::minutes(10), stop)) list("");
      }) {}

Result<std::string> UploadShelf::path_of(const Key& key) const {
  if (is_upload_word(key.workload) && is_upload_word(key.name) && is_upload_word(key.tag))
    return fmt::format("{}/{}~{}~{}", folder_, key.workload, key.name, key.tag);
  return fail(Code::invalid, "workload.upload.name", "",
              "expected a workload, a name and a tag, each of 1 to 80 letters, digits, '-', '_' and '.'");
}

std::vector<UploadShelf::Item> UploadShelf::sweep() const {
  std::vector<Item> out;
  std::set<std::string> expired_packs;
  std::error_code ignored;
  const auto now = std::filesystem::file_time_type::clock::now();
  for (std::filesystem::directory_iterator file(folder_, ignored), end; file != end; file.increment(ignored)) {
    Item item{{}, file->path(), file->file_size(ignored), file->last_write_time(ignored)};
    std::istringstream words(file->path().filename());
    for (std::string* each : {&item.workload, &item.name, &item.tag}) std::getline(words, *each, '~');
    if (!path_of(item)) continue;  // The trustee has put it there.
    if (protocol::is_of_pack(item.name) && now - item.at > protocol::kPackLasts) expired_packs.insert(item.workload);
    out.push_back(std::move(item));
  }
  std::erase_if(out, [&](const Item& each) {
    const bool has_expired = protocol::is_of_pack(each.name) ? expired_packs.contains(each.workload)
                                                             : now - each.at > protocol::kUploadLasts;
    return has_expired && std::filesystem::remove(each.path, ignored);
  });
  return out;
}

std::string UploadShelf::list(const std::string& workload) {
  const std::scoped_lock lock(mutex_);
  boost::json::array out;
  for (const Item& each : sweep()) {
    if (each.workload != workload) continue;
    const auto at = std::chrono::file_clock::to_sys(each.at).time_since_epoch();
    out.push_back(boost::json::object{{"name", each.name},
                                      {"tag", each.tag},
                                      {"bytes", each.bytes},
                                      {"complete", !each.path.ends_with(kPartialEnding)},
                                      {"at", to_rfc3339(std::chrono::floor<std::chrono::milliseconds>(at).count())}});
  }
  return boost::json::serialize(boost::json::object{{"uploads", std::move(out)}});
}

Result<void> UploadShelf::write(const Key& key, std::uint64_t offset, ByteView bytes, bool is_last) {
  HF_TRY(const std::string path, path_of(key));
  const std::string partial = path + kPartialEnding;
  const std::scoped_lock lock(mutex_);
  const std::vector<Item> items = sweep();
  if (std::ranges::count(items, path, &Item::path) > 0) return {};
  const auto begun = std::ranges::find(items, partial, &Item::path);
  if (offset > (begun == items.end() ? 0 : begun->bytes)) {
    return fail(Code::conflict, "workload.upload.offset", key.name,
                "the server lacks the earlier parts, because this upload was replaced or deleted; repeat the command");
  }
  std::uint64_t total = offset + bytes.size();
  for (const Item& each : items) {
    const bool is_replaced =
        each.workload == key.workload &&
        (each.name == key.name || (each.name == protocol::kPackUpload && protocol::is_of_pack(key.name)));
    if (!is_replaced) total += each.bytes;
    if (is_replaced && each.path != partial && unlink(each.path.c_str()) != 0)
      return workload::system_failure("replace an upload");
  }
  if (total > bytes_max_ || items.size() > kShelfItemsMax || bytes.size() > DiskSpace::at(folder_).spare_bytes()) {
    return fail(Code::exhausted, "workload.upload.full", key.name,
                fmt::format("the server has no room for this. It keeps {} of uploads at most, and never fills its "
                            "disk; ask the trustee to raise 'bounds: uploads', or to free some space",
                            size_text(bytes_max_)));
  }
  HF_CHECK(workload::make_folder(folder_));
  const Descriptor file(open(partial.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
  if (!file || ftruncate(file.get(), static_cast<off_t>(offset)) != 0)
    return workload::system_failure("open an upload");
  HF_CHECK(workload::write_all(file.get(), bytes));
  if (fdatasync(file.get()) != 0 || (is_last && rename(partial.c_str(), path.c_str()) != 0))
    return workload::system_failure("store an upload");
  return is_last ? sync_folder_of(path) : Result<void>();
}

Result<Bytes> UploadShelf::read(const Key& key, std::uint64_t offset) {
  HF_TRY(const std::string path, path_of(key));
  const Descriptor file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file && errno == ENOENT) {
    return fail(Code::not_found, "workload.upload.unknown", key.name,
                "this upload is incomplete, or was replaced or deleted; the operator must send it again");
  }
  Bytes out(protocol::kUploadPieceBytes, '\0');
  const ssize_t size = file ? pread(file.get(), out.data(), out.size(), static_cast<off_t>(offset)) : -1;
  if (size < 0) return workload::system_failure("read an upload");
  out.resize(static_cast<std::size_t>(size));
  return out;
}

Result<void> UploadShelf::remove(const std::string& workload, const std::string& name) {
  const std::scoped_lock lock(mutex_);
  for (const Item& each : sweep()) {
    const bool is_named = name == protocol::kPackUpload ? protocol::is_of_pack(each.name) : each.name == name;
    if (each.workload == workload && is_named && unlink(each.path.c_str()) != 0)
      return workload::system_failure("delete an upload");
  }
  return {};
}

}  // namespace holdfast::server
