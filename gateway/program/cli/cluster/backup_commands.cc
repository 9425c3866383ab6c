// `causeway backup`: create, list, verify and restore (docs/operate/operating.md, "Back up and
// restore").
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <iostream>
#include <memory>
#include <sstream>
#include <thread>

#include <absl/strings/str_replace.h>
#include <CLI/CLI.hpp>

#include "core/base/secret_file.h"
#include "gateway/admin/backup/certificates.h"
#include "gateway/admin/backup/create.h"
#include "gateway/admin/backup/restore.h"
#include "gateway/http/time_text.h"
#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/api_url.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/password.h"
#include "gateway/program/cli/shared/table.h"
#include "gateway/program/config/config_paths.h"
#include "gateway/program/config/rules_directory.h"
#include "gateway/program/serve/access/key_source.h"
#include "gateway/program/serve/process/program.h"

namespace causeway::root {
namespace {

using Json = nlohmann::json;

struct BackupArguments {
    std::string api = kDefaultApi;
    std::string place;
    ConfigOptions config;
    std::string certificates;
    std::string passphrase_file;
    std::uint32_t mib_per_s_max = 32;
    std::uint32_t wait_s = 30;
    std::optional<std::uint64_t> offset_leap;
    bool incremental = false;
    bool quiet = false;
    bool json = false;
};

class ClusterByApi final : public backup::Cluster {
public:
    explicit ClusterByApi(const BackupArguments& arguments)
        : url_(arguments.api + "/v1/backups"), wait_(arguments.wait_s) {}

    Result<node::BackupCut> open(bool keep_log, const std::string& base) override {
        const HttpAnswer answer = ask("POST", keep_log ? "?keep_log&base=" + base : "", "{}");
        node::BackupCut cut;
        if (answer.status != 201 || !backup::parse(answer.body, cut)) {
            return refusal(answer);
        }
        return cut;
    }
    Result<std::string> read(const std::string& id, const std::string& part,
                             std::uint64_t at) override {
        HttpAnswer answer =
            ask("GET", "/" + id + "?part=" + escape_url(part) + "&at=" + std::to_string(at), {});
        if (answer.status != 200) {
            return refusal(answer);
        }
        return std::move(answer.body);
    }
    void end(const std::string& id, bool keep_log) override {
        client_.request("DELETE", url_ + "/" + id + (keep_log ? "?keep_log" : ""));
    }

private:
    // Again while the cluster says "not now", or a node that has answered before does not.
    HttpAnswer ask(const std::string& method, const std::string& rest,
                   const std::optional<std::string>& body) {
        const auto until = std::chrono::steady_clock::now() + wait_;
        while (true) {
            HttpAnswer answer = client_.request(method, url_ + rest, body);
            reached_ = reached_ || answer.error.empty();
            const bool passes = answer.status == 503 || (reached_ && !answer.error.empty());
            if (!passes || std::chrono::steady_clock::now() >= until) {
                return answer;
            }
            std::this_thread::sleep_for(std::chrono::seconds(1));
        }
    }
    static tl::unexpected<Error> refusal(const HttpAnswer& answer) {
        if (!answer.error.empty()) {
            return fail(answer.error);
        }
        if (answer.status == 404) {
            return fail("the program of the node is too old for backups: upgrade it first");
        }
        const Json json = Json::parse(answer.body, nullptr, false);
        const std::string status = "HTTP " + std::to_string(answer.status);
        return fail((json.is_object() ? json.value("error", status) : status) +
                    (answer.status == 401 || answer.status == 403
                         ? "; it takes an admin, on the hub's machine --token @DATA/api-token"
                         : "; see `causeway cluster status`, and try again"));
    }

    HttpClient client_;
    std::string url_;
    std::chrono::seconds wait_;
    bool reached_ = false;
};

std::string mib_text(std::uint64_t bytes) {
    const std::uint64_t tenths = (bytes * 10 + (1U << 20) - 1) >> 20;
    return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + " MiB";
}

// A line every two seconds.
backup::Progress backup_progress(const BackupArguments& arguments) {
    return
        [quiet = arguments.quiet, told = std::chrono::steady_clock::now(), all = std::uint64_t{0}](
            const backup::Head& head, const std::string& part, std::size_t bytes) mutable {
            all += bytes;
            const auto now = std::chrono::steady_clock::now();
            if (!quiet && now - told >= std::chrono::seconds(2)) {
                told = now;
                const auto parts = backup::parts_of(head);
                std::cerr << head.cut.id << ": " << mib_text(all) << " so far, at part "
                          << std::find(parts.begin(), parts.end(), part) - parts.begin() + 1
                          << " of " << parts.size() << " (" << part << ")\n";
            }
        };
}

void warn_of_backup(const std::string& line) { std::cerr << "warning: " << line << "\n"; }

int backup_failed(std::string_view what, const Error& error, int exit_code = 2) {
    std::cerr << what << ": " << error.message << "\n";
    return exit_code;
}

void print_backup(std::ostream& out, const backup::Stored& one, bool as_json,
                  const backup::Manifest& manifest = {}) {
    const backup::Head& head = one.head;
    if (as_json) {
        Json json = Json::parse(backup::json_of(head));
        json.update({{"path", one.path}, {"bytes", one.bytes}, {"problem", one.fault}});
        if (!manifest.empty()) {
            json["manifest"] = Json::parse(backup::json_of(manifest));
        }
        out << json.dump(-1, ' ', false, Json::error_handler_t::replace) << "\n";
        return;
    }
    if (!one.fault.empty()) {
        out << one.path << "\n  cannot be restored: " << one.fault << "\n";
        return;
    }
    const node::CutContentCounts all = backup::totals_of(head.cut);
    out << (one.path == "-" ? "backup " + head.cut.id : one.path) << "\n  "
        << api::time_text(head.cut.taken_at_wall_ms) << ", cluster " << head.cut.cluster_id
        << ", level " << all.format_level << ", "
        << (head.base.empty() ? "full" : "incremental from " + head.base)
        << (one.bytes == 0 ? "" : ", " + mib_text(one.bytes))
        << (head.certificates ? ", with certificates" : "") << "\n  " << all.devices << " devices, "
        << all.sessions << " sessions; messages: " << all.queue_messages << " in queues, "
        << all.inbox_messages << " in inboxes, " << all.outbox_messages << " for sinks, "
        << all.retained_messages << " retained\n";
}

// Empty: none is needed. nullopt: stderr says why there is none.
std::optional<std::string> passphrase_of(const BackupArguments& arguments) {
    const std::string& path = arguments.passphrase_file;
    struct stat status{};
    if (path != "-" && ::stat(path.c_str(), &status) == 0 && S_ISREG(status.st_mode)) {
        if (const auto fault = secret_file_fault(path, status.st_mode, status.st_uid);
            !fault.empty()) {
            std::cerr << fault << "\n";
            return std::nullopt;
        }
    }
    return arguments.certificates.empty() ? std::string()
                                          : read_password(arguments.passphrase_file, "the backup");
}

int create_backup(const BackupArguments& arguments) {
    constexpr std::string_view kNone = "no backup was made";
    const bool piped = arguments.place == "-";
    if (piped && ::isatty(STDOUT_FILENO) == 1) {
        return backup_failed(kNone,
                             {"standard output is a terminal: redirect it, or name a folder"});
    }
    std::signal(SIGPIPE, SIG_IGN);  // so that the cluster is told when the reader has gone
    backup::CreateOptions options;
    options.target = arguments.place;
    options.program = program_version();
    options.incremental = arguments.incremental;
    options.bytes_per_s_max = std::uint64_t{arguments.mib_per_s_max} << 20;
    options.progress = backup_progress(arguments);
    options.warn = warn_of_backup;
    const auto passphrase = passphrase_of(arguments);
    if (!passphrase) {
        return 2;
    }
    if (!arguments.certificates.empty()) {
        auto sealed = backup::read_texts(arguments.certificates).and_then([&](const auto& files) {
            return files.empty() ? fail(arguments.certificates + " holds no files")
                                 : backup::seal(files, *passphrase);
        });
        if (!sealed) {
            return backup_failed(kNone, sealed.error());
        }
        options.sealed_certificates = std::move(*sealed);
    }
    ClusterByApi cluster(arguments);
    const auto made = backup::create(cluster, options);
    if (!made) {
        return backup_failed(kNone, made.error());
    }
    print_backup(piped ? std::cerr : std::cout, *made, arguments.json);
    return 0;
}

int list_backups(const BackupArguments& arguments) {
    const auto all = backup::list(arguments.place);
    if (!all) {
        return backup_failed("no list", all.error());
    }
    if (all->empty()) {
        std::cerr << arguments.place << " holds no backup (*.cwb)\n";
    }
    bool sound = !all->empty();
    for (backup::Stored one : *all) {
        const auto usable = backup::chain_to(one, *all).and_then(
            [&one](const auto&) { return backup::check_level(one.head, program_level()); });
        one.fault = usable ? "" : usable.error().message;
        sound = sound && usable;
        std::stringstream text;
        print_backup(text, one, arguments.json);
        for (std::string line; std::getline(text, line);) {
            const std::string indent = line.starts_with("  ") ? "  " : "";
            std::cout << table_text({{line.substr(indent.size())}},
                                    arguments.json ? 0 : terminal_columns(), indent);
        }
    }
    return sound ? 0 : 1;
}

int verify_backup(const BackupArguments& arguments) {
    constexpr std::string_view kBad = "the backup cannot be restored";
    const auto chain = backup::chain_of(arguments.place);
    if (!chain) {
        return backup_failed(kBad, chain.error(), 1);
    }
    const backup::Progress progress = backup_progress(arguments);
    for (const backup::Stored& one : *chain) {
        const auto manifest = backup::verify(one, program_level(), progress);
        if (!manifest) {
            return backup_failed(kBad, manifest.error(), 1);
        }
        print_backup(std::cout, one, arguments.json, *manifest);
    }
    if (!arguments.json) {
        std::cout << "Every checksum holds.\n";
    }
    return 0;
}

// Rules that the operator has put there are neither replaced nor mixed with others.
Result<> restore_rules(const std::string& dir, const backup::Texts& rules) {
    if (dir.empty()) {
        return fail("the configuration names no rules_dir");
    }
    for (const auto& file : read_rules(dir).value_or(std::vector<rules::SourceFile>())) {
        const auto same = rules.find(name_below(dir, file.path));
        if (same == rules.end() || same->second != file.text) {
            return fail(dir + " holds other rules");
        }
    }
    std::error_code unknown;
    const bool is_the_file = rules.size() == 1 && std::filesystem::is_regular_file(dir, unknown);
    return is_the_file ? Result<>() : backup::place_texts(dir, rules);
}

std::string path_for_shell(const std::string& path) {
    return "'" + absl::StrReplaceAll(path, {{"'", R"('\'')"}}) + "'";
}

// The files keep their owner, who is the hub's user, and rules_dir keeps its own.
std::string how_to_place_rules(const std::string& kept_in, const std::string& dir) {
    const std::string copy = "cp -a " + path_for_shell(kept_in) + "/* ";
    if (std::error_code unknown; dir.empty() || std::filesystem::is_regular_file(dir, unknown)) {
        return "Name an empty FOLDER as rules_dir, and run:\n\n    " + copy + "FOLDER\n";
    }
    const std::string to = path_for_shell(dir);
    return "Move any other rules out of " + dir +
           ", and run, as root if need be:\n\n    mkdir -p " + to + " && " + copy + to + "\n";
}

// Returns a folder from which the operator can copy the rules. Those in `kept_in` may be sealed.
std::string folder_with_open_rules(const backup::Texts& rules, const std::string& kept_in) {
    if (backup::read_texts(kept_in).value_or(rules) == rules) {
        return kept_in;
    }
    if (const auto placed = backup::place_texts(kept_in + "-opened", rules); !placed) {
        warn_of_backup(placed.error().message);
    }
    return kept_in + "-opened";
}

int restore_backup(const BackupArguments& arguments) {
    static constexpr std::string_view kNone = "nothing was restored";
    const auto config = load_config(arguments.config);
    if (!config) {
        return backup_failed(kNone, config.error());
    }
    if (config->node.members.empty() && !config->node.seeds.empty()) {
        return backup_failed(kNone, {"a node with cluster.seeds gets its data when it joins: "
                                     "restore on the nodes that cluster.nodes lists"});
    }
    const auto passphrase = passphrase_of(arguments);
    if (!passphrase) {
        return 2;
    }
    const auto chain = backup::chain_of(arguments.place);
    if (!chain) {
        return backup_failed(kNone, chain.error());
    }
    const auto keys = read_sealing_keys(*config);
    if (!keys) {
        return backup_failed(kNone, keys.error());
    }
    backup::RestoreOptions options;
    options.keys = *keys;
    options.data_dir = config->node.data_dir;
    options.program = program_version();
    options.level = program_level();
    options.node = config->node.name;
    options.nodes = std::max<std::size_t>(config->node.members.size(), 1);
    options.certificates_dir = arguments.certificates;
    options.passphrase = *passphrase;
    options.offset_leap = arguments.offset_leap;
    options.progress = backup_progress(arguments);
    options.fatal = [](const std::string& line) { std::_Exit(backup_failed(kNone, {line})); };
    std::string rules_left;
    options.take_rules = [&](const backup::Texts& rules, const std::string& kept_in) {
        if (const auto placed = restore_rules(config->rules_dir, rules); !placed) {
            rules_left =
                placed.error().message + "\nDo not start the hub yet. " +
                how_to_place_rules(folder_with_open_rules(rules, kept_in), config->rules_dir);
        }
    };
    if (const auto restored = backup::restore(*chain, options); !restored) {
        return backup_failed(kNone, restored.error());
    }
    print_backup(std::cout, chain->back(), arguments.json);
    if (!rules_left.empty()) {
        std::cerr << "The data is restored into " << config->node.data_dir
                  << ", but the rule files are NOT in place: " << rules_left
                  << (options.nodes == 1 ? "\nThen start the hub.\n"
                                         : "\nStart the nodes when all of cluster.nodes have this "
                                           "backup and their rules.\n");
        return 1;
    }
    if (!arguments.json) {
        std::cout << "Restored into " << config->node.data_dir << ". "
                  << (options.nodes == 1 ? "Start the hub now.\n"
                                         : "Restore the same backup on every other node of "
                                           "cluster.nodes, then start them all.\n");
    }
    return 0;
}

void add_certificate_options(CLI::App& command, BackupArguments& arguments, const char* what) {
    auto* folder = command.add_option("--certificates", arguments.certificates, what);
    auto* file = command.add_option("--passphrase-file", arguments.passphrase_file,
                                    "File whose first line is the passphrase of the certificates");
    folder->needs(file);
    file->needs(folder);
}

}  // namespace

void add_backup_commands(CLI::App& app, int& exit_code) {
    auto arguments = std::make_shared<BackupArguments>();
    CLI::App* all =
        app.add_subcommand("backup", "Back up a running hub or cluster, and restore it");
    all->require_subcommand(1);
    all->footer(
        "Examples:\n"
        "  causeway backup create /srv/backups --incremental --token @DATA/api-token\n"
        "  causeway backup create - --token @DATA/api-token | gzip > hub.cwb.gz\n"
        "  causeway backup verify /srv/backups\n"
        "  causeway backup restore /srv/backups --config /etc/causeway/causeway.json\n"
        "A backup holds secrets in the clear unless the hub seals them. Then restore needs the\n"
        "sealing key, and no other command does. Unless api.auth is required, create\n"
        "takes only the token in the node's data directory, or an operator's certificate.\n"
        "Exit code: 0 done, 1 list or verify found no backup or a bad one, or restore left the\n"
        "rule files for you to copy, 2 it was not done.");
    const auto add = [&](const char* name, const char* does, const char* place, const char* is,
                         int (*run)(const BackupArguments&)) {
        CLI::App* command = all->add_subcommand(name, does);
        command->add_option(place, arguments->place, is)->required();
        command->add_flag("--json", arguments->json, "Print JSON, a backup a line");
        if (run != list_backups) {
            command->add_flag("--quiet", arguments->quiet, "No progress on standard error");
        }
        command->callback([arguments, run, &exit_code] { exit_code = run(*arguments); });
        return command;
    };
    const char* source = "A file, a folder for its newest backup, or - for standard input";

    CLI::App* create = add("create", "Copy the whole cluster as it is at one instant", "DIR",
                           "The folder to add a file to, or - for standard output", create_backup);
    add_api_option(*create, arguments->api);
    create->add_flag("--incremental", arguments->incremental,
                     "Copy only the log since the last such backup in DIR; the first one is full");
    create->add_option("--rate", arguments->mib_per_s_max, "At most so many MiB a second; 0: any")
        ->capture_default_str();
    create->add_option("--wait", arguments->wait_s, "Seconds to wait for a leader or a node")
        ->capture_default_str();
    add_certificate_options(*create, *arguments, "Add this folder of this machine, encrypted");

    add("list", "The backups in a folder, oldest first", "DIR", "The folder", list_backups);
    add("verify", "Read a backup and those it needs, and check every checksum", "BACKUP", source,
        verify_backup);

    CLI::App* restore = add("restore", "Fill the empty data directory of a node that does not run",
                            "BACKUP", source, restore_backup);
    restore->add_option("--config", arguments->config.file, "The configuration it will run with");
    restore->add_option("--data-dir", arguments->config.data_dir, "As for causeway serve [data]");
    restore->add_option("--rules", arguments->config.rules_dir, "As for causeway serve");
    restore
        ->add_option("--offset-leap", arguments->offset_leap,
                     "Leave out only so many offsets of each partition; if it took more records "
                     "after the backup, offsets are given twice")
        ->check(CLI::Range(std::uint64_t{0}, std::uint64_t{1'000'000'000'000}));
    add_certificate_options(*restore, *arguments, "Unpack the certificates into this folder");
}

}  // namespace causeway::root
