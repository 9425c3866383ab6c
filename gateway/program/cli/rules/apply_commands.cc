// `causeway apply|diff|export`: the whole hub from a folder, and back. gateway/program/apply has
// the logic. This file has the files, the variables, the connection and the terminal.
#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <memory>
#include <set>
#include <thread>

#include <CLI/CLI.hpp>

#include "core/base/concat.h"
#include "core/io/text_file.h"
#include "gateway/http/json_body.h"
#include "gateway/program/apply/export.h"
#include "gateway/program/apply/remote.h"
#include "gateway/program/apply/report.h"
#include "gateway/program/cli/rules/sink_warnings.h"
#include "gateway/program/cli/shared/api_url.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/issuer_warning.h"
#include "gateway/program/cli/shared/queue_call.h"
#include "gateway/program/cli/shared/subcommands.h"
#include "gateway/program/config/rules_directory.h"
#include "gateway/program/config/written_json.h"

namespace causeway::root {
namespace folder_cli {
namespace {

using apply::Json;
using apply::Lines;
using apply::Plan;
using apply::Remote;

constexpr std::chrono::milliseconds kPause{200};

struct Arguments {
    std::string api = kDefaultApi;
    std::string dir;
    std::vector<std::string> value_files;
    std::string name;
    bool prune = false;
    bool release = false;
    bool only_schemas = false;
    bool yes = false;
    bool json = false;
};

// What the command line names, read once.
struct Input {
    apply::Files files;
    apply::Values values;
};

template <typename T>
using Checked = tl::expected<T, Lines>;

tl::unexpected<Lines> problem(const Error& error) { return tl::unexpected(Lines{error.message}); }

apply::Reply reply_of(const HttpAnswer& answer) {
    apply::Reply reply{answer.status, api::parse_json(answer.body), answer.error};
    if (reply.error.empty() && (answer.status >= 300 || !reply.body.is_object())) {
        const std::string told = apply::text_in(apply::member(reply.body, "error"));
        reply.error = concat("HTTP ", answer.status, ": ",
                             told.empty() ? "this is no answer of a hub; check --api" : told,
                             answer.status == 401 ? "; use --token or CAUSEWAY_TOKEN" : "");
    }
    return reply;
}

Remote remote_at(const std::string& api) {
    const auto send = [api,
                       client = std::make_shared<HttpClient>()](const apply::Request& request) {
        return reply_of(client->request(request.method, api + request.path,
                                        request.body.is_null()
                                            ? std::nullopt
                                            : std::optional(api::compact_json(request.body))));
    };
    return Remote({send, [] { std::this_thread::sleep_for(kPause); }});
}

Result<> read_values(const std::string& path, apply::Values& values) {
    const auto written = io::read_text(path, rules::kFileBytesMax).and_then([&](const auto& text) {
        return parse_written_json(path, text);
    });
    if (!written) {
        return tl::unexpected(written.error());
    }
    if (!written->value.is_object() || !written->repeated_key.empty()) {
        return fail(path +
                    R"(: write one object that has each name once, as in {"db_host": "db"})");
    }
    for (const auto& item : written->value.items()) {
        values[item.key()] = item.value();
    }
    return {};
}

// YAML elsewhere in the folder may be a pipeline's.
void report_yaml_files(const std::filesystem::path& dir, Lines& problems) {
    std::set<std::string_view> folders;
    for (const apply::KindNames& kind : apply::kKinds) {
        folders.insert(kind.folder);
    }
    for (const std::string_view folder : folders) {
        std::error_code error;  // read_rules() has reported what cannot be read.
        for (std::filesystem::recursive_directory_iterator at(dir / folder, error), end;
             !error && at != end; at.increment(error)) {
            const std::filesystem::path path = at->path().lexically_relative(dir);
            if (path.filename().native().starts_with('.')) {
                at.disable_recursion_pending();
            } else if (path.extension() == ".yaml" || path.extension() == ".yml") {
                problems.push_back(path.native() + ": YAML is not read; write it as a .json file");
            }
        }
    }
}

Checked<Input> read_input(const Arguments& arguments) {
    auto files = read_rules(arguments.dir);
    if (!files) {
        return problem(files.error());
    }
    Input input{std::move(*files), {}};
    Lines problems;
    for (rules::SourceFile& file : input.files) {
        file.path = name_below(arguments.dir, file.path);
        // This reader knows the mistakes that people make, and says how to mend them.
        if (const auto json = parse_written_json(file.path, file.text); !json) {
            problems.push_back(json.error().message);
        }
    }
    for (const std::string& path : misnamed_rules(arguments.dir)) {
        problems.push_back(path + ": this file would not be read; let its name end in .json");
    }
    report_yaml_files(arguments.dir, problems);
    for (const std::string& path : links_away(arguments.dir)) {
        problems.push_back(path + ": this link leads nowhere; mend or remove it");
    }
    for (const std::string& path : arguments.value_files) {
        if (const auto read = read_values(path, input.values); !read) {
            problems.push_back(read.error().message);
        }
    }
    return problems.empty() ? Checked<Input>(std::move(input)) : tl::unexpected(problems);
}

// An empty variable gives no value, since pipelines set a secret that they lack to that.
apply::Lookup lookup_in(const apply::Values& given, apply::Lookup otherwise) {
    return [&given, rest = std::move(otherwise)](const std::string& name) -> std::optional<Json> {
        const char* text =
            std::getenv(apply::variable_of(name)
                            .c_str());  // NOLINT(concurrency-mt-unsafe): no thread sets one.
        if (text != nullptr && *text != '\0') {
            return Json(text);
        }
        return given.contains(name) ? given.at(name) : rest(name);
    };
}

// The folder is read twice: first for the names of its objects, and then with their secrets.
Checked<Plan> make_plan(const Arguments& arguments, const Input& input, const Remote& remote) {
    const auto named = apply::read_folder(
        input.files, lookup_in(input.values, [](const std::string& name) {
            return name.starts_with(apply::kSecretPrefix) ? std::optional<Json>(apply::kHidden)
                                                          : std::nullopt;
        }));
    if (!named) {
        return tl::unexpected(named.error());
    }
    auto hub = remote.read_hub();
    if (const auto read = hub.and_then([&](apply::Hub& held) {
            return remote.read_objects(apply::keys_to_read(*named, held), held);
        });
        !read) {
        return problem(read.error());
    }
    const apply::Values kept = apply::export_of(*hub, named->name).secrets;
    const auto folder = apply::read_folder(
        input.files, lookup_in(input.values, [&kept](const std::string& name) {
            return kept.contains(name) ? std::optional<Json>(kept.at(name)) : std::nullopt;
        }));
    auto leftovers = arguments.prune ? apply::Leftovers::kPrune : apply::Leftovers::kKeep;
    leftovers = arguments.release ? apply::Leftovers::kRelease : leftovers;
    return folder.and_then(
        [&](const auto& whole) { return apply::plan_of(whole, *hub, leftovers); });
}

Checked<Plan> checked_plan(const Arguments& arguments, const Input& input, const Remote& remote) {
    auto plan = make_plan(arguments, input, remote);
    const Result<Lines> problems = plan ? remote.check(*plan) : Lines();
    if (!problems) {
        return problem(problems.error());
    }
    return problems->empty() ? plan : tl::unexpected(*problems);
}

int print_problems(const Lines& problems) {
    for (const std::string& line : problems) {
        std::cerr << line << "\n";
    }
    return print_error("Nothing was changed.");
}

int diff(const Arguments& arguments) {
    const auto plan = read_input(arguments).and_then([&](const Input& input) {
        return checked_plan(arguments, input, remote_at(arguments.api));
    });
    if (!plan) {
        return print_problems(plan.error());
    }
    const bool drifts = !plan->steps.empty() || !plan->leftovers.empty();
    if (arguments.json) {
        display::print_json(apply::report_json(*plan, 0));
    } else {
        std::cout << apply::plan_text(*plan)
                  << (drifts ? "The hub differs from the folder.\n"
                             : "The hub is as the folder describes it.\n");
    }
    return drifts ? 1 : 0;
}

int confirm_risks(const Arguments& arguments, const Plan& plan) {
    std::string risks;
    for (const apply::Step& step : plan.steps) {
        for (const std::string& risk : step.risks) {
            append_all(risks, "  ", risk, "\n");
        }
    }
    if (risks.empty() || arguments.yes) {
        return 0;
    }
    std::cerr << "Nothing has been changed yet, because these need a confirmation:\n" << risks;
    return queue_cli::Call().confirm("make the changes above", false);
}

Result<> take_step(const Arguments& arguments, const Remote& remote, const apply::Step& step) {
    const apply::Reply reply = remote.take(step, arguments.yes);
    const apply::Key& key = step.changes.front().key;
    const bool of_rules = apply::is_in_rule_files(key.kind);
    if (!reply.error.empty()) {
        const bool unknown = reply.status == 0 || reply.status == 503;
        const bool asks = apply::member(reply.body, "code") == "would_delete";
        const std::string told = asks ? reply.error.substr(0, reply.error.rfind(';')) : reply.error;
        return fail(concat(
            of_rules ? "rules" : key.text(), ": ", told,
            unknown ? "\nThe hub may have made this change all the same." : "",
            asks ? "\nThe plan did not show that. --yes confirms it for the folder's own queues, "
                   "streams and topics. Anything else must first be put into the folder."
                 : ""));
    }
    if (of_rules) {
        const auto behind =
            remote.await_rules(apply::number_in(apply::member(reply.body, "active")));
        for (const std::string& node : behind.value_or(Lines())) {
            std::cerr << "warning: node " << node << " does not run the new rules yet\n";
        }
        warn_of_unmade_sinks(arguments.api);
    }
    return {};
}

// Effect: `taken` counts the steps that have succeeded.
Result<> carry_out(const Arguments& arguments, const Remote& remote, const Plan& plan,
                   std::size_t& taken) {
    apply::Record record = plan.record;
    Result<> done = remote.store(plan.folder, plan.meanwhile, record);
    while (done && taken < plan.steps.size()) {
        done = take_step(arguments, remote, plan.steps[taken]);
        if (done) {
            std::cout << (arguments.json ? "" : apply::done_text(plan.steps[taken])) << std::flush;
            ++taken;
        }
    }
    return done.and_then([&] { return remote.store(plan.folder, plan.finally, record); });
}

// Reads the hub again. A node may show a change only a moment after it has answered.
Result<> verify(const Arguments& arguments, const Input& input, const Remote& remote) {
    constexpr int kTries = 10;
    for (int tries = 1;; ++tries) {
        const auto rest = make_plan(arguments, input, remote);
        if (rest && rest->steps.empty()) {
            return {};
        }
        if (tries == kTries) {
            return fail(rest ? "The hub took every change, and still differs:\n" +
                                   apply::plan_text(*rest)
                             : "The result could not be checked: " + rest.error().front());
        }
        std::this_thread::sleep_for(kPause * tries);
    }
}

bool enables_enrolment(const apply::Step& step) {
    return apply::member(apply::member(step.request.body, "enrolment"), "enabled") == true;
}

int apply_folder(const Arguments& arguments) {
    const Remote remote = remote_at(arguments.api);
    const auto input = read_input(arguments);
    const auto plan =
        input.and_then([&](const Input& read) { return checked_plan(arguments, read, remote); });
    if (!plan) {
        return print_problems(plan.error());
    }
    if (const std::string text = apply::plan_text(*plan); !text.empty()) {
        (arguments.json ? std::cerr : std::cout) << "Plan:\n" << text << "\n" << std::flush;
    }
    if (const int refused = confirm_risks(arguments, *plan); refused != 0) {
        return refused;
    }
    std::size_t taken = 0;
    Result<> done = carry_out(arguments, remote, *plan, taken);
    if (done && taken != 0) {
        done = verify(arguments, *input, remote);
    }
    if (arguments.json) {
        display::print_json(apply::report_json(*plan, taken));
    } else {
        std::cout << apply::summary_text(*plan, taken) << std::flush;
    }
    if (!done) {
        std::cerr << done.error().message << "\nRun the command again to do the rest.\n";
    } else if (std::ranges::any_of(plan->steps, enables_enrolment)) {
        warn_without_issuer(arguments.api);
    }
    return done ? 0 : 1;
}

// An editor's settings that are there already belong to the user.
Result<> write_files(const std::filesystem::path& dir, const apply::Files& files) {
    for (const rules::SourceFile& file : files) {
        const std::filesystem::path path = dir / file.path;
        std::error_code error;
        std::filesystem::create_directories(path.parent_path(), error);
        if (file.path.starts_with(".vscode/") && std::filesystem::exists(path, error)) {
            continue;
        }
        if (!(std::ofstream(path, std::ios::binary) << file.text << std::flush)) {
            return fail(path.native() + " cannot be written, so the export is not whole");
        }
    }
    return {};
}

Result<apply::Export> read_export(const Arguments& arguments, const Remote& remote) {
    if (holds_rules(arguments.dir)) {
        return fail(arguments.dir +
                    " has JSON files already, and an export overwrites none: name a new folder");
    }
    auto hub = remote.read_hub();
    if (!hub || !hub->rules.withheld.empty()) {
        return fail(hub ? "the rules cannot be exported: " + hub->rules.withheld
                        : hub.error().message);
    }
    std::string name = arguments.name;
    if (name.empty()) {
        name = hub->folders.size() == 1 ? hub->folders.begin()->first : "main";
    }
    return remote.all_keys()
        .and_then([&](const auto& keys) { return remote.read_objects(keys, *hub); })
        .map([&] { return apply::export_of(*hub, name); });
}

int export_folder(const Arguments& arguments) {
    const Remote remote = remote_at(arguments.api);
    const auto exported = arguments.only_schemas ? apply::Export() : read_export(arguments, remote);
    if (!exported) {
        return print_error(exported.error());
    }
    // The folder's own file comes last, so that nobody applies an export that broke off.
    const auto written = remote.get("/v1/openapi.json")
                             .and_then([&](const Json& file) {
                                 return write_files(arguments.dir, apply::schemas_of(file));
                             })
                             .and_then([&] {
                                 return write_files(arguments.dir, {exported->files.rbegin(),
                                                                    exported->files.rend()});
                             });
    if (!written) {
        return print_error(written.error());
    }
    if (!arguments.only_schemas) {
        std::error_code ignored;  // The export is whole without it.
        std::filesystem::create_directory(std::filesystem::path(arguments.dir) / "values", ignored);
    }
    std::cout << "Wrote " << display::counted(exported->files.size(), "file")
              << " and the schemas to " << arguments.dir << ".\n";
    if (!exported->secrets.empty()) {
        std::cout << "These secrets were left out. This hub keeps them, and another needs their "
                     "values:\n";
    }
    for (const auto& secret : exported->secrets) {
        std::cout << "  " << secret.first << "\n";
    }
    return 0;
}

}  // namespace
}  // namespace folder_cli

void add_apply_commands(CLI::App& app, int& exit_code) {
    auto arguments = std::make_shared<folder_cli::Arguments>();
    const Subcommands<folder_cli::Arguments> verbs{&app, arguments, &exit_code};
    CLI::App* applying = verbs.add_client(
        "apply", "Make the hub as a folder of JSON files describes it", folder_cli::apply_folder);
    applying->footer(
        "Examples:\n"
        "  causeway apply fleet --values fleet/values/production.json\n"
        "  causeway apply fleet --prune\n"
        "Exit code: 0 done, 1 not all was done, 2 nothing was changed, because of a problem or a "
        "missing confirmation.");
    CLI::App* comparing = verbs.add_client(
        "diff", "Check a folder, and show what apply would change", folder_cli::diff);
    comparing->footer("Exit code: 0 the hub is as described, 1 it differs, 2 there is a problem.");
    for (CLI::App* command : {applying, comparing}) {
        command->add_option("DIR", arguments->dir, "The folder")->required();
        command
            ->add_option("--values", arguments->value_files,
                         "A JSON file with the values of %{NAME}; a later one wins")
            ->type_name("FILE")
            ->allow_extra_args(false);
        command
            ->add_flag("--prune", arguments->prune, "Remove the objects that have left the folder")
            ->excludes(command->add_flag("--release", arguments->release,
                                         "Keep those objects, and stop managing them"));
    }
    applying->add_flag("-y,--yes", arguments->yes,
                       "Do not ask before deleting messages or enabling what is disabled");
    CLI::App* exporting =
        verbs.add("export", "Write the hub's settings into a folder for apply, without secrets",
                  folder_cli::export_folder);
    add_api_option(*exporting, arguments->api);
    exporting->add_option("DIR", arguments->dir, "A folder that has no JSON files")->required();
    exporting->add_option("--name", arguments->name,
                          "The folder's name; by default that of the hub's only folder, or main");
    exporting->add_flag("--schemas", arguments->only_schemas,
                        "Write only the JSON Schemas for editors, into any folder");
}

}  // namespace causeway::root
