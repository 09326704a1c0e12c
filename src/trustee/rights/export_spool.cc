#include <system_error>

#include "trustee/files/links.h"
#include "trustee/rights/export.h"
#include "vault/lifecycle/lifecycle.h"

namespace holdfast::trustee {
namespace {

constexpr std::size_t kExportMemoryBytes = 4u << 20, kExportPieceBytes = 1u << 20;

std::unexpected<Error> export_not_spooled(int number) {
  return fail(Code::unavailable, "export.spool", "",
              "the server cannot store this large export while it is sent: " + std::generic_category().message(number) +
                  "; ask the trustee to make room in the data folder");
}

Spool::Options export_spool_options(const TrusteeOptions& options) {
  // The temporary folder is often in memory.
  const std::string& data = options.backups.data;
  const bool has_data_folder = ::access(data.c_str(), W_OK) == 0;
  return {has_data_folder ? data : temporary_folder(), kExportMemoryBytes, export_not_spooled, true};
}

}  // namespace

ExportSpool::ExportSpool(Trustee::Impl& impl)
    : impl_(impl), spool_(export_spool_options(impl.options)), erasures_(impl.vault->lifecycle().erasures()) {}

// NOLINTNEXTLINE(bugprone-exception-escape): posting throws only without memory.
ExportSpool::~ExportSpool() {
  // Closing a large file takes too long for an event loop.
  if (spool_.has_file()) boost::asio::post(impl_.jobs, [spool = std::move(spool_)] {});
}

void ExportSpool::add_file(const ExportedFile& file) {
  const FileAddress& address = file.address;
  Bytes out;
  put_sized(out, file.path);
  put_sized(out, file.file.encode());
  out.append(address.locker.view()).append(address.owner.view());
  put_u32(out, address.collection);
  put_sized(out, address.key);
  put_u32(out, address.field);
  files_.append(out);
}

void ExportSpool::add_missing_file(std::string_view line) { missing_.append(std::string(line) + "\n"); }

void ExportSpool::add_person(const Pseudonym& person) {
  if (std::exchange(last_person_, person) != person) people_.append(person.view());
}

Result<std::string> ExportSpool::read_blocks(const SpooledText& text, std::size_t& next) {
  std::string out;
  while (next < text.block_count() && out.size() < kExportPieceBytes) {
    HF_TRY(const std::string block, text.block(next++));
    out += block;
  }
  return out;
}

Result<void> ExportSpool::check_people() {
  const std::uint64_t erasures = impl_.vault->lifecycle().erasures();
  if (erasures == erasures_) return {};
  HF_CHECK(people_.visit_blocks([this](ByteView block) {
    return impl_.state->ledger([block](const ledger::Ledger& ledger) -> Result<void> {
      ByteReader in(block);
      while (const auto person = Pseudonym::from(in.take(Pseudonym::kSize))) {
        if (ledger.erasing(*person) || ledger.erased(*person)) return link_ended();
      }
      return {};
    });
  }));
  erasures_ = erasures;
  return {};
}

Task<std::string> ExportSpool::read_off_loop(const SpooledText& text, std::size_t& next) {
  if (next == text.block_count()) co_return std::string();
  const auto work = [&]() -> Result<std::string> {
    if (&text == &text_) HF_CHECK(check_people());  // Each file has a check of its own.
    return read_blocks(text, next);
  };
  co_return co_await impl_.readers.run_off_loop(work);
}

Task<std::string> ExportSpool::next_piece() { return read_off_loop(text_, next_text_); }
Task<std::string> ExportSpool::next_missing_files() { return read_off_loop(missing_, next_missing_); }

Task<std::vector<ExportedFile>> ExportSpool::next_files() {
  HF_CO_TRY(const std::string blocks, co_await read_off_loop(files_, next_files_));
  std::vector<ExportedFile> out;
  for (ByteReader in(blocks); in.left() > 0;) {
    ExportedFile& each = out.emplace_back();
    each.path = in.sized();
    each.file = StoredFile::decode(in.sized()).value_or(StoredFile());
    each.address.locker = LockerId::from(in.take(LockerId::kSize)).value_or(LockerId());
    each.address.owner = Pseudonym::from(in.take(Pseudonym::kSize)).value_or(Pseudonym());
    each.address.collection = in.u32();
    each.address.key = in.sized();
    each.address.field = in.u32();
    HF_ASSERT(in.ok());
  }
  co_return out;
}

}  // namespace holdfast::trustee
