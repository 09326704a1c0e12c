// The format is that of ReadHead and ReadToc in PostgreSQL's pg_backup_archiver.c, and of pg_backup_custom.c.
#include <sstream>

#include "workload/load/postgres_dump.h"
#include "workload/load/tar_input.h"

namespace holdfast::workload {
namespace {

/// After the first read that fails, all reads return zero or nothing.
class PostgresArchive {
 public:
  explicit PostgresArchive(InputFile& in) : in_(in) {}

  Result<PostgresDump> survey() {
    constexpr std::size_t kTarHeaderBytes = 512;
    constexpr int kTimeFields = 7, kMinorMin = 12, kMinorMax = 16;
    if (in_.peek(5) != "PGDMP") take(kTarHeaderBytes);
    is_damaged_ = take(5) != "PGDMP";
    const int major = byte();
    minor_ = byte();
    byte();  // the revision
    const int number_bytes = byte();
    offset_bytes_ = byte();
    is_custom_ = byte() == 1;
    if (!is_damaged_ && (major != 1 || minor_ < kMinorMin || minor_ > kMinorMax || number_bytes != 4))
      return wrong_input("this version of pg_dump's format is unknown; convert it with: pg_restore -f dump.sql FILE");
    take(minor_ >= 15 ? 1 : 5);  // the compression
    for (int i = 0; i < kTimeFields; ++i) number();
    found_.databases.insert(text());
    skip_texts(2);  // the versions of the server and of pg_dump
    for (std::int64_t left = number(); left > 0 && !is_damaged_; --left) HF_CHECK(read_entry());
    while (is_custom_ && !awaited_.empty() && !is_damaged_) skip_block();
    if (is_damaged_) return cut_input("this dump");
    // If pg_dump appends to its output, a second table of contents follows, which pg_restore ignores.
    HF_CHECK(in_.copy_to([](ByteView /*bytes*/) { return Result<void>(); }));
    return found_;
  }

 private:
  static constexpr std::int64_t kTextBytesMax = 64 << 20;

  ByteView take(std::size_t size) {
    const ByteView out = is_damaged_ ? ByteView() : in_.read(size).value_or(ByteView());
    is_damaged_ = is_damaged_ || out.size() != size;
    return out;
  }

  std::uint8_t byte() {
    const ByteView one = take(1);
    return one.empty() ? std::uint8_t{0} : static_cast<std::uint8_t>(one[0]);
  }

  std::int64_t number() {
    const int sign = byte();
    std::int64_t out = 0;
    for (int shift = 0; shift < 32; shift += 8) out |= std::int64_t{byte()} << shift;
    is_damaged_ = is_damaged_ || sign > 1;
    return is_damaged_ ? 0 : sign == 0 ? out : -out;
  }

  std::string text() {
    const std::int64_t size = number();
    is_damaged_ = is_damaged_ || size > kTextBytesMax;
    return std::string(size > 0 ? take(static_cast<std::size_t>(size)) : ByteView());
  }

  void skip_texts(int count) {
    while (count-- > 0) text();
  }

  Result<void> read_entry() {
    const std::int64_t id = number();
    if (number() != 0) awaited_.insert(id);
    skip_texts(3);  // two OIDs and the name
    const std::string kind = text();
    number();  // the section
    std::istringstream definition(text());
    skip_texts(minor_ >= 14 ? 5 : 4);  // DROP, COPY, the schema, the tablespace and the access method
    if (minor_ >= 16) number();        // the kind of relation
    if (std::string owner = text(); !owner.empty()) found_.used_roles.insert(std::move(owner));
    text();                            // WITH OIDS
    while (!text().empty()) continue;  // dependencies
    if (is_custom_) take(1 + offset_bytes_);
    if (!is_custom_) text();
    found_.has_owners = true;
    found_.has_rows |= kind == "TABLE DATA";
    const ByteSink keep_settings = [&](ByteView bytes) {
      if (kind == "DATABASE PROPERTIES") found_.settings += bytes;
      return Result<void>();
    };
    PostgresScript script(false, found_, keep_settings);
    for (std::string line; std::getline(definition, line);) HF_CHECK(script.add({line + "\n"}));
    return {};
  }

  void skip_chunks() {
    constexpr std::int64_t kStep = InputFile::kChunkBytes;
    for (std::int64_t size = number(); size > 0; size = number()) {
      for (; size > 0; size -= kStep) take(static_cast<std::size_t>(std::min(size, kStep)));
    }
  }

  void skip_block() {
    constexpr int kLargeObjects = 3;
    const int kind = byte();
    if (awaited_.erase(number()) == 0) is_damaged_ = true;
    if (kind != kLargeObjects) return skip_chunks();
    while (number() != 0) skip_chunks();
  }

  InputFile& in_;
  PostgresDump found_;
  std::set<std::int64_t> awaited_;  ///< the entries whose data has not been seen
  int minor_ = 0;
  std::size_t offset_bytes_ = 0;
  bool is_custom_ = false, is_damaged_ = false;
};

}  // namespace

bool is_postgres_archive(ByteView start) {
  return start.starts_with("PGDMP") || (is_tar(start) && start.starts_with("toc.dat"));
}

Result<PostgresDump> survey_postgres_archive(InputFile& in) { return PostgresArchive(in).survey(); }

}  // namespace holdfast::workload
