// The subcommands of the program. Each adds itself to the CLI11 application; when parsed it runs
// and sets the exit code: 0 done, 1 the answer is no (a failed test, a refused rule set, an empty
// queue), 2 wrong usage or configuration.
#pragma once

#include <cstdint>
#include <string>

namespace CLI {
class App;
}  // namespace CLI

namespace causeway::root {

void add_init_command(CLI::App& app, int& exit_code);
void add_serve_command(CLI::App& app, int& exit_code);
void add_demo_command(CLI::App& app, int& exit_code);
void add_status_command(CLI::App& app, int& exit_code);
void add_cert_commands(CLI::App& app, int& exit_code);
void add_rules_commands(CLI::App& app, int& exit_code);
// To those that need no server, under `causeway rules`.
void add_rules_cluster_commands(CLI::App& rules, int& exit_code);
void add_rules_try_command(CLI::App& rules, int& exit_code);
// Of the commands that give past messages to rules.
void add_then_option(CLI::App& command, std::uint64_t& then_ms);
void add_devices_option(CLI::App& command, std::string& path);
void add_rules_state_commands(CLI::App& rules, int& exit_code);
void add_rules_diff_command(CLI::App& rules, int& exit_code);
void add_rules_backfill_commands(CLI::App& rules, int& exit_code);
void add_rules_replay_command(CLI::App& rules, int& exit_code);
void add_rules_convert_command(CLI::App& rules, int& exit_code);
// apply, diff and export.
void add_apply_commands(CLI::App& app, int& exit_code);
void add_sink_commands(CLI::App& app, int& exit_code);
void add_sink_schema_command(CLI::App& sink, int& exit_code);
void add_product_commands(CLI::App& app, int& exit_code);
void add_device_commands(CLI::App& app, int& exit_code);
// Shadows, commands and jobs. After those, because it adds to `causeway device`.
void add_fleet_commands(CLI::App& app, int& exit_code);
void add_file_commands(CLI::App& app, int& exit_code);
// Adds to `causeway product` and `causeway device`, and so comes after those.
void add_enrolment_commands(CLI::App& app, int& exit_code);
// Issuers and revocations.
void add_issuer_commands(CLI::App& app, int& exit_code);
// Tokens and bans.
void add_token_commands(CLI::App& app, int& exit_code);
void add_audit_commands(CLI::App& app, int& exit_code);
// top, log, subscribe and publish.
void add_live_commands(CLI::App& app, int& exit_code);
void add_alarm_commands(CLI::App& app, int& exit_code);
// usage and quota.
void add_usage_commands(CLI::App& app, int& exit_code);
void add_backup_commands(CLI::App& app, int& exit_code);
void add_migrate_commands(CLI::App& app, int& exit_code);
void add_sealing_commands(CLI::App& app, int& exit_code);
void add_campus_commands(CLI::App& app, int& exit_code);
// Queues and their topics.
void add_queue_commands(CLI::App& app, int& exit_code);
// Streams and their consumer groups.
void add_stream_commands(CLI::App& app, int& exit_code);
// After those, because it adds to `causeway topic`.
void add_client_commands(CLI::App& app, int& exit_code);
void add_trace_commands(CLI::App& app, int& exit_code);
void add_cluster_commands(CLI::App& app, int& exit_code);
// Under `causeway cluster`.
void add_growth_commands(CLI::App& cluster, int& exit_code);
// Runs `causeway cluster grow --config`, and returns the exit code.
int grow_into_cluster(const std::string& config);
void add_recover_commands(CLI::App& cluster, int& exit_code);
void add_rebalance_command(CLI::App& cluster, int& exit_code);
void add_refill_command(CLI::App& cluster, int& exit_code);
void add_spread_command(CLI::App& cluster, int& exit_code);
void add_upgrade_commands(CLI::App& cluster, int& exit_code);
// Last: it knows what was added before it is asked, but `app` must outlive it.
void add_completion_command(CLI::App& app, int& exit_code);

}  // namespace causeway::root
