#include "mirror/sync/generation.h"

#include <cstdint>

#include "base/file.h"

namespace holdfast::mirror {

Result<void> publish_generation(State& state) {
  return write_file(state.folder() + "/generation", std::to_string(state.setting("generation").number));
}

Result<std::int64_t> advance_generation(State& state) {
  state.set("generation", state.setting("generation").number + 1);
  HF_CHECK(state.commit());
  HF_CHECK(publish_generation(state));
  return state.setting("generation").number;
}

bool is_behind(State& state, VaultClient& vault, const std::string& collection) {
  const State::Value own = state.setting("generation");
  return !own.is_null && vault.report_generation(collection, 0).value_or(0) > own.number;
}

Result<void> check_generation(std::int64_t own, VaultClient& vault, const std::string& collection) {
  HF_TRY(const std::int64_t counted, vault.report_generation(collection, own));
  if (counted <= own) return {};
  return fail(Code::unavailable, "mirror.restart", "",
              "the vault has writes that this state lacks, so the mirror reconnects");
}

}  // namespace holdfast::mirror
