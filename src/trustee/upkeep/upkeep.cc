#include "trustee/upkeep/upkeep.h"

#include "trustee/impl.h"
#include "vault/files/completeness.h"
#include "vault/index/lookup_index.h"
#include "vault/keys/key_maintenance.h"

namespace holdfast::trustee {

Task<std::uint64_t> Upkeep::rotate_root_key(Caller caller) {
  co_return co_await await_long_job(impl_->long_jobs, [&]() -> Result<std::uint64_t> {
    HF_CHECK(impl_->require_trustee(caller, "rotate"));
    HF_TRY(const vault::Rotation done, impl_->vault->keys().rotate_root_key());
    HF_CHECK(impl_->append_now(caller.name,
                               evidence::RootKeyRotated{to_hex(done.from.view()), to_hex(done.to.view()), done.keys}));
    return done.keys;
  });
}

Task<void> Upkeep::backup(Caller caller, std::string directory, std::string keys_directory) {
  co_return co_await await_long_job(impl_->long_jobs, [&]() -> Result<void> {
    HF_CHECK(impl_->require_trustee(caller, "backup"));
    HF_CHECK(impl_->store.prepare_backup(directory, keys_directory));
    HF_CHECK(impl_->vault->lookups().scrub_index());
    HF_CHECK(impl_->vault->keys().scrub_keys([] { return false; }));
    // Before the copy, so that none leaves that is not on record; the copy holds it too.
    HF_CHECK(impl_->append_now(caller.name, evidence::BackupTaken{impl_->log().size()}));
    HF_CHECK(impl_->store.backup(directory, keys_directory));
    // The survey comes last, so that it also notices a disk that went away during the copy. The backup stays, because
    // one lost file must not leave the records without a backup.
    return vault::check_completeness(impl_->store,
                                     "The backup was written and can be restored, but it lacks these files.");
  });
}

}  // namespace holdfast::trustee
