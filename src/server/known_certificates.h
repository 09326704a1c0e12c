// The certificates that an installation depends on, as far as this server has seen them since its start.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/caller.h"
#include "ledger/findings/renewals.h"
#include "protocol/gateway.h"

struct ssl_ctx_st;
struct x509_st;

namespace holdfast::server {

/// Thread-safe.
class KnownCertificates {
 public:
  /// A connection that stays open notes its certificate again after this time.
  static constexpr UnixMillis kNoteEveryMs = 60'000;

  struct Client {
    Caller caller;
    std::string serial;
    UnixMillis issued = 0;
  };

  /// Takes the API's certificate and authorities.
  void set_server(const ssl_ctx_st* tls, bool has_enrolment);
  void set_console(const ssl_ctx_st* tls);
  /// A party or a gateway has made a request with the certificate `der`.
  void note_client(const Client& client, ByteView der, UnixMillis now);
  /// Replaces what this machine's gateway has reported.
  void note_https(const std::string& workload, const std::string& machine,
                  const std::set<protocol::Validity>& validities, UnixMillis now);

  /// Those that a person should renew at `now`. `is_accepted` is false for a revoked certificate.
  std::vector<findings::Expiry> due(UnixMillis now, const std::function<bool(const Client&)>& is_accepted) const;

 private:
  using Certificate = std::shared_ptr<x509_st>;
  struct Used {
    Client client;
    Certificate certificate;
    UnixMillis first_at = 0, last_at = 0;
  };
  struct Reported {
    std::vector<findings::Expiry> expiries;
    UnixMillis at = 0;
  };
  using UsedByDer = std::map<Bytes, Used>;

  /// These two need `mutex_`.
  findings::Expiry expiry_of(const Used& used) const;
  bool is_replaced(const Used& used, const UsedByDer& of_caller) const;

  mutable std::mutex mutex_;  ///< guards all members
  bool has_enrolment_ = false;
  std::vector<Certificate> authorities_;  ///< The one that expires last comes first.
  std::map<findings::Expiry::What, findings::Expiry> own_;
  std::map<std::pair<std::string, bool>, UsedByDer> clients_;      ///< by party and Caller::is_gateway
  std::map<std::pair<std::string, std::string>, Reported> https_;  ///< by workload and machine
};

}  // namespace holdfast::server
