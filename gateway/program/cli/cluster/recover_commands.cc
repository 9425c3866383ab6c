// `causeway cluster recover` and `causeway cluster grow --config`: both make a cluster of one out
// of the data directory of a node that does not run (docs/operate/cluster.md).
#include <unistd.h>

#include <cstdlib>
#include <iostream>
#include <memory>

#include <absl/strings/str_join.h>
#include <CLI/CLI.hpp>

#include "core/crypto/crypto.h"
#include "core/io/clock.h"
#include "gateway/admin/backup/recover.h"
#include "gateway/admin/backup/replacement.h"
#include "gateway/http/time_text.h"
#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/config/config_paths.h"
#include "gateway/program/serve/process/program.h"

namespace causeway::root {
namespace {

struct RecoverArguments {
    std::string config;
    bool yes = false;
    bool empty_missing_sets = false;
    bool other_is_down = false;
    std::vector<std::string> survivors{};
};

constexpr const char* kWhole = "; a majority of its voters is here, so nothing of it is lost\n";

void print_set(const backup::Findings::Set& set) {
    std::cout << "  set " << set.id.value();
    if (!set.last) {
        std::cout << " is MISSING and begins empty: its sessions, messages and devices are lost\n";
        return;
    }
    std::cout << " ends with entry " << set.last.value()
              << (set.time == 0 ? "" : " of " + api::time_text(set.time))
              << (set.from.empty() ? "" : " on " + set.from)
              << (set.whole        ? kWhole
                  : set.moved_away ? "; this node was no voter of it, so that may be long ago\n"
                                   : "; it may lack what was acknowledged last\n");
}

void print_findings(const backup::Findings& findings, const std::string& name) {
    std::cout << name << " would become a new cluster of one, with this data:\n"
              << "  the control group (tokens, bans, products, rules) ends with entry "
              << findings.control_last.value();
    if (findings.active_rules != 0) {
        std::cout << " and version " << findings.active_rules << " of the rules";
    }
    std::cout << (findings.control_whole ? kWhole
                  : findings.control_may_have_left
                      ? "; if the control group was moved off this node, that may be long ago\n"
                      : "\n");
    for (const backup::Findings::Set& set : findings.sets) {
        print_set(set);
    }
    for (const state::LostPeerItems& missed : findings.missed) {
        std::cout << "  set " << missed.to.value() << " has lost " << missed.count
                  << " messages or changes that set " << missed.from.value() << " had sent to it\n";
    }
    if (!findings.other_campus.empty()) {
        std::cout << "  this campus is promoted, and " << findings.other_campus
                  << " seals itself if it comes back\n";
    }
    const std::string others = absl::StrJoin(findings.others, ", ");
    std::cout << "\nWhatever the old cluster did after that is undone, even if it was "
                 "acknowledged:\n"
                 "  - Messages, sessions and subscriptions may be lost, and delivered messages may "
                 "come again.\n"
                 "  - Revoked tokens and devices, lifted permissions and old secrets may be valid "
                 "again. Bans and\n"
                 "    new rules may be gone. Repeat the latest revocations and changes.\n"
                 "The other nodes"
              << (others.empty() ? "" : " (" + others + ")")
              << " are refused from then on, and their data cannot be merged later.\n";
    if (!findings.absent.empty()) {
        std::cout << "No data of " << absl::StrJoin(findings.absent, ", ")
                  << " is used. If any of that is left, stop its node and name it with --with.\n";
    }
    std::cout << "If a majority of the nodes can be started again, do that instead: it loses "
                 "nothing.\n"
              << '\n'
              << std::flush;
}

bool operator_agrees(const std::string& name) {
    if (::isatty(STDIN_FILENO) != 1) {
        std::cerr << "Add --yes to do it.\n";
        return false;
    }
    std::cerr << "Type the name of this node, " << name << ", to go on: ";
    std::string answer;
    std::getline(std::cin, answer);
    return answer == name;
}

void print_next_steps(const RecoverArguments& arguments, const node::NodeOptions& own) {
    std::cout << own.name << " is a cluster of one now. Its old data is in " << own.data_dir << "/"
              << backup::kPreviousFolder
              << "; delete that when all is well.\n"
                 "Start it:\n"
                 "  causeway serve"
              << (arguments.config.empty() ? "" : " --config ") << arguments.config
              << "\n"
                 "Then, on each further node, with an empty data directory:\n"
                 "  causeway cluster join --config FILE\n"
                 "  causeway serve --config FILE\n";
}

int refound(const RecoverArguments& arguments, bool grow) {
    const auto config = load_config({arguments.config, "", ""});
    if (!config) {
        return print_error(config.error());
    }
    if (grow && config->tls.link.certificate.empty()) {
        std::cerr << arguments.config << (arguments.config.empty() ? "" : ": ")
                  << "cluster.certificate: first give this node the section `cluster` with its "
                     "address and its certificate, as in docs/operate/cluster.md\n";
        return 2;
    }
    const auto failed = [grow](const std::string& line) {
        std::cerr << (grow ? "not grown: " : "not recovered: ") << line << '\n';
        return 1;
    };
    backup::RecoverOptions options;
    options.node = config->node;
    options.node.level = program_level();
    options.node.random = crypto::random_number();
    options.grow = grow;
    options.now_ms = io::SystemClock().wall_ms();
    options.empty_missing_sets = arguments.empty_missing_sets;
    options.other_is_down = arguments.other_is_down;
    options.survivors = arguments.survivors;
    options.fatal = [failed](const std::string& line) { std::_Exit(failed(line)); };
    options.agrees = [&](const backup::Findings& findings) {
        if (!grow) {
            print_findings(findings, options.node.name);
        }
        return grow || arguments.yes || operator_agrees(options.node.name);
    };
    const auto outcome = backup::recover(options);
    if (!outcome) {
        return failed(outcome.error().message);
    }
    if (*outcome == backup::Recovered::kDeclined) {
        return failed("nothing was changed");
    }
    if (*outcome == backup::Recovered::kResumed) {
        std::cout << "An earlier run was broken off, and is finished now.\n";
    }
    print_next_steps(arguments, options.node);
    return 0;
}

}  // namespace

int grow_into_cluster(const std::string& config) { return refound({config}, true); }

void add_recover_commands(CLI::App& cluster, int& exit_code) {
    auto arguments = std::make_shared<RecoverArguments>();
    CLI::App* recovering = cluster.add_subcommand(
        "recover", "Make a new cluster of the nodes that are left; may lose data");
    recovering->add_option("--config", arguments->config, "The configuration it will serve with")
        ->required(!has_config_variables());
    recovering->callback([arguments, &exit_code] { exit_code = refound(*arguments, false); });
    recovering->add_flag("-y,--yes", arguments->yes, "Do not ask");
    recovering
        ->add_option("--with", arguments->survivors,
                     "The data directory of another stopped survivor, or a copy; give one for each")
        ->type_name("DIR");
    recovering->add_flag("--empty-missing-sets", arguments->empty_missing_sets,
                         "Let sets that no survivor has a replica of begin empty");
    recovering->add_flag("--other-is-down", arguments->other_is_down,
                         "Promote a second campus: your word that the first does not serve");
    recovering->footer(
        "Only for a cluster whose majority is lost for good. Stop all nodes that are left, and run "
        "this on the machine of one, as the hub's user. It shows what they have and what may be "
        "lost, and asks before it changes anything. The old members are refused afterwards, and "
        "new ones come by `causeway cluster join`.");
}

}  // namespace causeway::root
