#pragma once

#include "cli/frame/command.h"

namespace holdfast::cli {

/// Renews the certificate of the enrolled profile that `command` could use, once it is a month old. A party that runs a
/// command now and then therefore needs no timer.
void renew_used_profile(const CLI::App& command);

/// The groups of commands, a file each: each declares its own under `program`.
void add_dev(CLI::App& program, Session& session);
void add_init(CLI::App& program, Session& session);
void add_serve(CLI::App& program, Session& session);
void add_import(CLI::App& program, Session& session);
void add_get(CLI::App& program, Session& session);
void add_find(CLI::App& program, Session& session);
void add_index_calls(CLI::App& program, Session& session);
void add_file(CLI::App& program, Session& session);
void add_subject(CLI::App& program, Session& session);
void add_choices(CLI::App& program, Session& session);
void add_verify(CLI::App& program, Session& session);
void add_watch(CLI::App& program, Session& session);
void add_report(CLI::App& program, Session& session);
void add_log(CLI::App& program, Session& session);
void add_agreement(CLI::App& program, Session& session);
void add_agreement_ask(CLI::App& group, Session& session);        ///< ask and diff, of the group `agreement`
void add_agreement_types(CLI::App& group, Session& session);      ///< types, of the group `agreement`
void add_agreement_adopt(CLI::App& group, Session& session);      ///< adopt and unfit, of the group `agreement`
void add_agreement_proposals(CLI::App& group, Session& session);  ///< propose and proposals, of the group `agreement`
void add_agreement_terms(CLI::App& group, Session& session);      ///< terms, of the group `agreement`
void add_agreement_key(CLI::App& group, Session& session);        ///< replace-key, of the group `agreement`
void add_mirror(CLI::App& program, Session& session);
void add_notices(CLI::App& program, Session& session);
void add_module(CLI::App& program, Session& session);
void add_workload(CLI::App& program, Session& session);
void add_key(CLI::App& program, Session& session);
void add_key_authority(CLI::App& group, Session& session);  ///< authority, of the group `key`
void add_key_renew(CLI::App& group, Session& session);      ///< renew, of the group `key`
void add_invite(CLI::App& program, Session& session);
void add_enrol(CLI::App& program, Session& session);
void add_backup(CLI::App& program, Session& session);
void add_escrow(CLI::App& program, Session& session);
void add_takeover(CLI::App& program, Session& session);
void add_store(CLI::App& program, Session& session);
void add_store_servers(CLI::App& group, Session& session);  ///< servers and forget, of the group `store`
void add_status(CLI::App& program, Session& session);
void add_console(CLI::App& program, Session& session);
void add_clock(CLI::App& program, Session& session);
void add_job(CLI::App& program, Session& session);
void add_doctor(CLI::App& program, Session& session);
void add_witness(CLI::App& program, Session& session);
void add_completion(CLI::App& program, Session& session);
void add_manual(CLI::App& program, Session& session);

}  // namespace holdfast::cli
