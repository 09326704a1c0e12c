#include <dlfcn.h>

#include <filesystem>
#include <string_view>

#include "storage/rados/library/rados.h"

namespace holdfast::storage {
namespace {

constexpr char kLibrary[] = "libholdfast-rados.so";

/// Beside the program where it was built, and in lib/holdfast where it is installed: no search path decides it.
std::string find_library() {
  std::error_code ignored;
  const auto here = std::filesystem::read_symlink("/proc/self/exe", ignored).parent_path();
  for (const auto& place : {here / kLibrary, here.parent_path() / "lib/holdfast" / kLibrary}) {
    if (std::filesystem::is_regular_file(place, ignored)) return place.string();
  }
  return {};
}

std::string last_problem() {
  const char* const text = ::dlerror();  // NOLINT(concurrency-mt-unsafe): glibc keeps one for each thread
  return text ? text : "no reason given";
}

}  // namespace

Result<std::unique_ptr<Store>> load_rados(const RadosOptions& options, std::shared_ptr<Store> keys) {
  const std::string path = find_library();
  if (path.empty()) {
    return fail(Code::unsupported, "storage.rados.missing", kLibrary,
                "the Ceph engine is a separate package, which is not installed: apt install holdfast-rados");
  }
  // Never closed: its errors and its virtual functions outlive the store.
  void* const library = ::dlopen(path.c_str(), RTLD_NOW | RTLD_LOCAL);
  if (!library) {
    return fail(Code::unsupported, "storage.rados.missing", path,
                "the Ceph engine cannot be loaded: " + last_problem() + "; apt install --reinstall holdfast-rados");
  }
  const auto* const version = static_cast<const char*>(::dlsym(library, kRadosVersionSymbol));
  void* const open = ::dlsym(library, kOpenRadosSymbol);
  if (!version || !open || std::string_view(version) != HOLDFAST_VERSION) {
    return fail(Code::unsupported, "storage.rados.other", path,
                "the Ceph engine's version differs from this program's; install the same version of holdfast and "
                "holdfast-rados");
  }
  Result<std::unique_ptr<Store>> out;
  reinterpret_cast<OpenRados*>(open)(options, std::move(keys), out);
  return out;
}

}  // namespace holdfast::storage
