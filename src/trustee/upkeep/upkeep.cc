#include "trustee/upkeep/upkeep.h"

#include "trustee/impl.h"
#include "vault/keys/key_maintenance.h"

namespace holdfast::trustee {

Task<std::uint64_t> Upkeep::rotate_root_key(Caller caller, bool discards_old) {
  co_return co_await await_long_job(impl_->long_jobs, [&]() -> Result<std::uint64_t> {
    HF_CHECK(impl_->require_trustee(caller, "rotate"));
    HF_TRY(const vault::Rotation done, impl_->vault->keys().rotate_root_key());
    HF_CHECK(impl_->append_now(caller.name,
                               evidence::RootKeyRotated{to_hex(done.from.view()), to_hex(done.to.view()), done.keys}));
    if (discards_old) {
      for (const vault::RootKeyId& id : impl_->roots.retired_ids()) HF_CHECK(impl_->roots.destroy_retired(id));
    }
    return done.keys;
  });
}

Task<void> Upkeep::backup(Caller caller, std::string directory, std::string keys_directory) {
  co_return co_await await_long_job(impl_->long_jobs, [&]() -> Result<void> {
    HF_CHECK(impl_->require_trustee(caller, "backup"));
    return impl_->role.leader().backups.take_manual(directory, keys_directory);
  });
}

Task<std::string> Upkeep::rotate_backups(Caller caller, bool only_if_due, const std::atomic<bool>& stop) {
  co_return co_await await_long_job(impl_->long_jobs, [&]() -> Result<std::string> {
    HF_CHECK(impl_->require_trustee(caller, "backup"));
    return impl_->role.leader().backups.rotate(only_if_due, stop);
  });
}

Task<std::string> Upkeep::back_up_to_place(Caller caller, const std::atomic<bool>& stop) {
  co_return co_await await_long_job(impl_->long_jobs, [&]() -> Result<std::string> {
    HF_CHECK(impl_->require_trustee(caller, "backup"));
    return impl_->role.leader().backups.take_to_place(stop);
  });
}

std::string Upkeep::trustee_name() const { return impl_->state->active() ? impl_->own_name() : ""; }

}  // namespace holdfast::trustee
