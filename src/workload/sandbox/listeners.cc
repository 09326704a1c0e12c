// The columns are those of the kernel's Documentation/networking/proc_net_tcp.rst.
#include "workload/sandbox/listeners.h"

#include <filesystem>
#include <fstream>
#include <iterator>
#include <set>
#include <sstream>
#include <vector>

namespace holdfast::workload {

bool has_listener(pid_t runtime) {
  namespace fs = std::filesystem;
  constexpr std::size_t kStateColumn = 3, kInodeColumn = 9;
  const fs::path own = "/proc/" + std::to_string(runtime);
  // On a shared network, these include the sockets of the other containers and of the gateway.
  std::set<std::string> listening;
  for (const char* table : {"net/tcp", "net/tcp6"}) {
    std::ifstream lines(own / table);
    for (std::string line; std::getline(lines, line);) {
      std::istringstream words(line);
      const std::vector<std::string> columns(std::istream_iterator<std::string>(words), {});
      if (columns.size() > kInodeColumn && columns[kStateColumn] == "0A")
        listening.insert("socket:[" + columns[kInodeColumn] + "]");
    }
  }
  std::error_code failed, ignored;
  for (fs::directory_iterator process(own / "root/proc", failed), end; !failed && process != end;
       process.increment(failed)) {
    std::error_code ended;
    for (fs::directory_iterator each(process->path() / "fd", ended); !ended && each != end; each.increment(ended)) {
      if (listening.contains(fs::read_symlink(each->path(), ignored))) return true;
    }
  }
  return false;
}

}  // namespace holdfast::workload
