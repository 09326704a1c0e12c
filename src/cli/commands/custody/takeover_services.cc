#include "cli/commands/custody/takeover_services.h"

#include <boost/json.hpp>
#include <filesystem>

#include "cli/commands/admin/backup_rotate.h"
#include "cli/commands/admin/public_certificates.h"
#include "cli/commands/admin/services.h"
#include "cli/commands/agreement/agreement_adopt.h"

namespace holdfast::cli {

Result<void> take_over_with_services(const succession::Site& site, const GatewayServiceOptions& options,
                                     const Setup::Step& take_over) {
  const WorkDir dir(site.dir);
  const ClientOptions own{site.dir, {}, {}, {}, {}, {}};
  HF_TRY(Client server, Client::create(own));
  const Result<agreement::PlanPtr> in_force = read_in_force(server, site.config.rules);
  const bool has_adopted = in_force && (*in_force)->log == site.plan->log && (*in_force)->version >= site.plan->version;
  if (in_force && !has_adopted) {
    return fail(Code::conflict, "takeover.store", site.config.data,
                "this store is in use, and a takeover would replace it; use a new machine");
  }
  // Whatever can be done while the old server serves comes first.
  Setup setup;
  HF_TRY(const bool has_new_mail, add_sign_in_mail(setup, site, options.mail));
  for (const agreement::Workload& each : site.plan->workloads)
    add_gateway_packages(setup, !succession::https_hosts(each).empty());
  if (!has_adopted) {
    setup.add(site.is_recovery ? "restore the store from the escrow copy, and become the trustee"
                               : "copy the store, stop the old server and its sites, and become the trustee",
              [&]() -> Result<void> {
                HF_CHECK(systemctl({"stop", "holdfast.service"}));
                HF_TRY(const ActingAsOwner acting, ActingAsOwner::of(dir.path()));
                return take_over();
              });
  }
  add_server_services(setup, dir, has_new_mail || !has_adopted);
  const bool has_options = !site.other_options.empty() || !site.published.empty() || !site.certificates.empty();
  for (const agreement::Workload& each : site.plan->workloads)
    HF_CHECK(add_site_gateway(setup, site, each, !has_options));
  if (std::error_code unknown; std::filesystem::exists(dir.acme_settings(), unknown))
    add_first_certificates(setup, dir);
  setup.add("replace the root key, which the old trustee knew", [&server]() -> Result<void> {
    HF_CHECK(server.call("POST", "/v1/root-key/rotation"));
    return {};
  });
  setup.add("take the first backup", [&]() -> Result<void> {
    HF_CHECK(request_backup(own, {{"rotate", site.config.backups.place.empty() ? "always" : "place"}}));
    return {};
  });
  return setup.apply(options.is_confirmed);
}

}  // namespace holdfast::cli
