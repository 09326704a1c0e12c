// The doctor's decisions. They read neither files nor the clock, so unit tests reach them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "server/doctor/doctor.h"
#include "workdir/certificates.h"

namespace holdfast::doctor {

inline constexpr const char* kFilesMend = "mount their disk, or follow 'Missing files' in operate/backup.md";

/// `renewal`, if it is not empty, replaces `advice` while the certificate is still valid.
Check check_certificate(const std::string& name, const std::string& path, const CertificateFacts& facts, UnixMillis now,
                        const std::string& advice, const std::string& renewal);
/// The same for a certificate that the server can renew. It warns only if that is overdue. `who` says what renews it.
Check check_renewable(const std::string& name, const std::string& path, const CertificateFacts& facts, UnixMillis now,
                      const std::string& advice, const std::string& renewal, std::string_view who);
Check check_free_space(std::uint64_t free_bytes);

/// Returns 0 if the server's metrics lack this statistic.
double statistic_in(const std::string& metrics, std::string_view name);
/// Checks what a running server reports in its public metrics. `data` is the folder of its store.
std::vector<Check> check_metrics(const std::string& metrics, const std::string& data);

}  // namespace holdfast::doctor
