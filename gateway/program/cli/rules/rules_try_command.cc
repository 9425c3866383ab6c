// `causeway rules try`: rule files that are not applied yet, on the messages that pass the hub now.
// They are evaluated here, so the hub does nothing but send the messages.
#include <iostream>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "core/base/digits.h"
#include "core/base/one_line.h"
#include "gateway/program/cli/rules/rules_offline.h"
#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/display.h"
#include "gateway/program/cli/shared/event_stream.h"
#include "gateway/program/cli/shared/table.h"
#include "rules/engine/capture.h"
#include "rules/engine/explain.h"

namespace causeway::root {
namespace {

using Json = nlohmann::json;

struct RulesTryArguments {
    std::string api = kDefaultApi;
    std::string dir;
    std::vector<std::string> filters;
    std::uint64_t count = 10;
    bool retained = false;
    bool json = false;
};

std::set<std::string> topics_of_rules(const rules::RuleSet& set) {
    std::set<std::string> filters;
    for (const rules::RuleInfo& rule : set.rules()) {
        if (rule.enabled) {
            filters.insert(rule.sources.begin(), rule.sources.end());
        }
    }
    std::erase_if(filters, is_event_source);
    return filters;
}

void explain_live_message(const rules::RuleSet& set, const Json& live, bool json) {
    constexpr std::size_t kShownBytes = 200;
    const std::string payload = live.at("payload");
    rules::CapturedMessage message;
    message.topic = live.at("topic");
    message.payload = live.at("encoding") == "base64" ? from_base64(payload).value_or("") : payload;
    message.retain = live.at("retain");
    message.timestamp_ms = message.now_ms = live.at("time_ms");
    rules::ViewParts parts;
    Random random(message.now_ms);
    const rules::EvalContext context{.now_ms = message.now_ms, .random = random};
    const auto verdicts = rules::explain(set, rules::view_of(message, parts), context, true);
    if (json) {
        // Not parsed again, which would round the numbers of the outputs.
        std::string line =
            R"({"message":)" + live.dump() + R"(,"rules":)" + rules::to_json(verdicts);
        std::erase(line, '\n');
        std::cout << (terminal_columns() == 0 ? line : one_line(line)) << "}\n";
        return;
    }
    const std::string text =
        verdicts.empty() ? "no rule has a source that matches\n" : rules::to_text(verdicts);
    std::cout << one_line(message.topic) << "  " << first_words(payload, kShownBytes) << "\n  "
              << display::harmless_lines(text.substr(0, text.size() - 1), "  ") << "\n";
}

int try_rules_live(const RulesTryArguments& arguments) {
    constexpr std::size_t kFiltersMax = 8;  // of a stream
    int exit_code = 0;
    const auto set = load_rules(arguments.dir, arguments.json, exit_code);
    if (!set) {
        return exit_code;
    }
    const auto filters =
        arguments.filters.empty()
            ? topics_of_rules(*set)
            : std::set<std::string>(arguments.filters.begin(), arguments.filters.end());
    if (filters.empty() || filters.size() > kFiltersMax) {
        std::cerr << "there are " << filters.size() << " topic filters to listen to; name 1 to "
                  << kFiltersMax << " with --topic\n";
        return 2;
    }
    std::string query = arguments.retained ? "retained=1" : "";
    for (const std::string& filter : filters) {
        query.append(query.empty() ? "" : "&").append("subscribe=").append(escape_url(filter));
    }
    std::uint64_t tried = 0;
    const auto on_event = [&](const std::string& event, const Json& data) {
        if (event == "subscribed") {
            std::cerr << "Listening. No action is run, and the rules see no client id, user, QoS "
                         "or properties.\n";
        } else if (event == "dropped" || event == "lost") {
            std::cerr << "Some messages are missed.\n";
        } else if (event == "message" && data.at("truncated") == true) {
            std::cerr << "A message on " << display::cell(data, "topic")
                      << " is too large to be tried.\n";
        } else if (event == "message") {
            explain_live_message(*set, data, arguments.json);
            ++tried;
        }
    };
    const auto goes_on = [&] {
        return std::cout.flush().good() && (arguments.count == 0 || tried < arguments.count);
    };
    const auto refusal =
        follow_events(arguments.api, {[&query] { return query; }, on_event, goes_on});
    return refusal && !good(*refusal) ? 2 : 0;
}

}  // namespace

void add_rules_try_command(CLI::App& rules, int& exit_code) {
    auto arguments = std::make_shared<RulesTryArguments>();
    CLI::App* command = rules.add_subcommand(
        "try", "Explain what rule files would make of the hub's live messages");
    add_api(command, arguments->api, arguments->json);
    command->add_option("DIR", arguments->dir, "Directory of rule files, or one file")->required();
    command->add_option("--topic", arguments->filters, "A filter to listen to [the rules' sources]")
        ->allow_extra_args(false);
    command->add_option("--count", arguments->count, "End after so many messages; 0: never [10]");
    command->add_flag("--retained", arguments->retained, "Begin with the retained messages");
    command->footer(
        "Exit code: 0 done, 1 the set is refused, 2 it cannot be read or the request failed.");
    command->callback([arguments, &exit_code] { exit_code = try_rules_live(*arguments); });
}

}  // namespace causeway::root
