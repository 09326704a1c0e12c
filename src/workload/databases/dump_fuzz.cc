#include "workload/databases/dump_readers.h"
#include "workload/databases/mysql.h"
#include "workload/databases/postgres.h"

// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace holdfast;
  const ByteView bytes(reinterpret_cast<const char*>(data), size);
  workload::PostgresDumpReader whole(true), split(true);
  Bytes once, twice;
  whole.add(bytes, &once);
  split.add(bytes.substr(0, size / 2), &twice);
  split.add(bytes.substr(size / 2), &twice);
  HF_ASSERT(once + whole.rest() == twice + split.rest() && once.size() + whole.rest().size() >= size);
  workload::MysqlDumpReader().add(bytes);
  workload::parse_postgres_owner(bytes);
  workload::SavedMysqlReader(true).add(bytes);
  workload::parse_listed_server(workload::kPostgresWord, bytes);
  workload::parse_mysql_files(bytes);
  return 0;
}
