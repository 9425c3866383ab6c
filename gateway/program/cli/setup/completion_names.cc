#include "gateway/program/cli/setup/completion_names.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdlib>
#include <iostream>
#include <map>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/api_url.h"
#include "gateway/program/cli/shared/shell_line.h"

namespace causeway::root {
namespace {

constexpr unsigned kCompletionWaitS = 2;  // a list may wait 1 s for a node that is away

struct NameSource {
    // Of an option or positional, in small letters; with a blank, only below that subcommand.
    std::string_view parameter;
    std::string_view path;  // if it ends in '=', what was typed follows
    const char* list;
    const char* key;
};
constexpr std::array kNameSources = {
    NameSource{"queue", "/v1/queues", "queues", "name"},
    NameSource{"dead-letter", "/v1/queues", "queues", "name"},
    NameSource{"redrive to", "/v1/queues", "queues", "name"},
    NameSource{"stream", "/v1/streams", "streams", "name"},
    NameSource{"group", "/v1/consumer-groups", "groups", "name"},
    NameSource{"set", "/v1/cluster", "sets", "set"},
    NameSource{"node", "/v1/cluster", "nodes", "name"},
    NameSource{"client", "/v1/clients?limit=200&prefix=", "clients", "client_id"},
    NameSource{"sink", "/v1/sinks", "sinks", "id"},
    NameSource{"issuer", "/v1/issuers", "issuers", "id"},
    NameSource{"remove fingerprint", "/v1/revocations", "revocations", "fingerprint"},
    NameSource{"rule", "/v1/rules/metrics", "rules", "id"},
};

struct TypedCommand {
    const CLI::App* command = nullptr;
    const CLI::Option* open = nullptr;  // what the next word is the value of
    std::map<std::string, std::string> values;
};

const CLI::Option* option_with_value(const CLI::App* command, const std::string& flag) {
    for (; command != nullptr; command = command->get_parent()) {
        if (const CLI::Option* option = command->get_option_no_throw(flag)) {
            return option->get_items_expected_max() == 0 ? nullptr : option;
        }
    }
    return nullptr;
}

TypedCommand follow_words(const CLI::App& app, const std::vector<std::string>& words) {
    TypedCommand typed;
    typed.command = &app;
    std::size_t positionals = 0;
    for (const std::string& word : words) {
        const auto below = typed.command->get_subcommands(
            [&word](const CLI::App* sub) { return !word.empty() && sub->get_name() == word; });
        const std::size_t equals = word.find('=');
        if (typed.open != nullptr) {
            typed.values[typed.open->get_name()] = word;
            typed.open = nullptr;
        } else if (word.starts_with("--") && equals != std::string::npos) {
            typed.values[word.substr(0, equals)] = word.substr(equals + 1);
        } else if (word.starts_with('-')) {
            typed.open = option_with_value(typed.command, word);
        } else if (below.empty()) {
            ++positionals;
        } else {
            typed.command = below.front();
            positionals = 0;
        }
    }
    const auto places = typed.command->get_options(
        [](const CLI::Option* option) { return option->get_positional(); });
    if (typed.open == nullptr && positionals < places.size()) {
        typed.open = places[positionals];
    }
    return typed;
}

const NameSource* name_source_of(const TypedCommand& typed) {
    if (typed.open == nullptr || option_with_value(typed.command, "--api") == nullptr) {
        return nullptr;
    }
    const std::string parameter = CLI::detail::to_lower(typed.open->get_single_name());
    const std::string below = typed.command->get_name() + " " + parameter;
    const auto* found =
        std::find_if(kNameSources.begin(), kNameSources.end(), [&](const NameSource& one) {
            return one.parameter == parameter || one.parameter == below;
        });
    return found == kNameSources.end() ? nullptr : found;
}

// A whole word such as $HUB, if it is exported. Nothing else of the shell's language is followed.
std::string exported_value(const std::string& word) {
    if (word.find_first_of("$`(") == std::string::npos) {
        return word;
    }
    const char* value = word.starts_with('$') ? std::getenv(word.c_str() + 1) : nullptr;
    return value == nullptr ? "" : value;
}

nlohmann::json ask_for_names(CLI::App& app, const TypedCommand& typed, const std::string& path) {
    std::string api = api_of_environment().empty() ? kDefaultApi : api_of_environment();
    for (const auto& [flag, value] : typed.values) {
        if (flag == "--api") {
            api = exported_value(value);
        } else if (option_with_value(&app, flag) != nullptr) {  // these say who asks
            app.get_option(flag)->clear();
            app.get_option(flag)->add_result(exported_value(value))->run_callback();
        }
    }
    std::signal(SIGALRM, [](int) { std::_Exit(0); });
    ::alarm(kCompletionWaitS);
    const std::string body = api.empty() ? "" : fetch(api, path).value_or("");
    ::alarm(0);
    return nlohmann::json::parse(body, nullptr, false);
}

}  // namespace

void print_hub_names(CLI::App& app, std::string_view typed, bool bash) {
    const ShellLine line = read_shell_line(typed);
    const TypedCommand command = follow_words(app, line.words);
    const NameSource* source = name_source_of(command);
    if (source == nullptr || line.begun.starts_with('-')) {
        return;
    }
    const std::string prefix = source->path.ends_with('=') ? escape_url(line.begun) : "";
    const nlohmann::json answer = ask_for_names(app, command, std::string(source->path) + prefix);
    if (!answer.contains(source->list)) {
        return;
    }
    std::vector<std::string> names;
    for (const nlohmann::json& one : answer[source->list]) {
        if (one.contains(source->key) && !one.contains("client_id_cut")) {
            const nlohmann::json& name = one[source->key];
            names.push_back(name.is_string() ? name.get<std::string>() : name.dump());
        }
    }
    // Or the shell would type on as far as the names of the first page are alike.
    if (answer.contains("next") && !names.empty()) {
        names.push_back(line.begun + "…");
    }
    for (const std::string& name : names) {
        if (!may_offer(line, name)) {
            continue;
        }
        if (const auto text = bash ? rest_for_bash(line, name) : name) {
            std::cout << *text << "\n";
        }
    }
}

}  // namespace causeway::root
