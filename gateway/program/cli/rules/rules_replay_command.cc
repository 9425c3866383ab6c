// `causeway rules replay` and `diff`: what rule files that are not applied yet would have made of
// past messages, against the hub's active rules or other files. Both sets are evaluated here, and
// nothing in the hub changes.
#include <algorithm>
#include <iostream>
#include <memory>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "core/base/digits.h"
#include "core/message/topic.h"
#include "gateway/program/cli/rules/rule_files.h"
#include "gateway/program/cli/rules/rules_offline.h"
#include "gateway/program/cli/rules/stream_history.h"
#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/display.h"
#include "gateway/program/cli/shared/queue_call.h"
#include "gateway/program/cli/shared/subcommands.h"

namespace causeway::root {
namespace {

struct ReplayArguments {
    RulesArguments rules;
    std::string api = kDefaultApi;
    std::string queue;
    std::string since;
};

rules::CapturedMessage captured_of(const nlohmann::json& queued) {
    const std::string payload = queued.at("payload");
    rules::CapturedMessage message;
    message.topic = queued.value("topic", "");
    message.clientid = queued.value("clientid", "");
    message.payload =
        queued.at("encoding") == "base64" ? from_base64(payload).value_or("") : payload;
    message.timestamp_ms = message.now_ms = queued.at("sent_at_ms");
    return message;
}

// First what the queue keeps for a rewind, then what waits in it.
bool read_queue(const ReplayArguments& arguments, const EachMessage& each) {
    const auto devices = load_devices(arguments.rules.devices);
    queue_cli::Call call;
    call.api = arguments.api;
    call.kind = "queue";
    call.name = arguments.queue;
    const std::string from = arguments.since.empty() ? "" : "&from=" + escape_url(arguments.since);
    std::uint32_t count = 0;
    std::uint64_t without_topic = 0;
    for (const char* which : {"&kept=true", ""}) {
        const std::string first = std::string("/messages?max=256").append(from).append(which);
        for (std::string path = first; !path.empty();) {
            const nlohmann::json page = devices ? call.ask("GET", path) : nlohmann::json();
            if (page.is_null()) {
                return false;
            }
            queue_cli::warn_of_missing_sets(page);
            for (const nlohmann::json& queued : page.at("messages")) {
                rules::CapturedMessage message = captured_of(queued);
                devices->complete(message);
                if (valid_topic_name(message.topic)) {
                    each(message, {++count});
                } else {
                    ++without_topic;
                }
            }
            const nlohmann::json next = page.value("next", nlohmann::json());
            path = next.is_string() ? first + "&after=" + escape_url(next.get<std::string>()) : "";
        }
    }
    if (without_topic != 0) {
        std::cerr << without_topic << " messages have no topic, and were left out\n";
    }
    return true;
}

// Each set has a part of the queue, and rules with memory need one clock for all.
bool read_queue_by_time(const ReplayArguments& arguments, const EachMessage& each) {
    std::vector<rules::CapturedMessage> all;
    if (!read_queue(arguments,
                    [&](const auto& message, MessagePlace) { all.push_back(message); })) {
        return false;
    }
    std::ranges::stable_sort(all, {}, &rules::CapturedMessage::timestamp_ms);
    for (std::uint32_t i = 0; i < all.size(); ++i) {
        each(all[i], {i + 1});
    }
    return true;
}

int replay_rules(const ReplayArguments& arguments) {
    int exit_code = 0;
    const auto after = load_rules(arguments.rules.dir, false, exit_code);
    const auto before = after ? active_rules(arguments.api) : nullptr;
    if (!before) {
        return 2;
    }
    const auto read = before->has_memory() || after->has_memory() ? read_queue_by_time : read_queue;
    return compare_rules(before, after, arguments.rules, [&](const EachMessage& each) {
        return arguments.queue.empty() ? read_capture(arguments.rules, each)
                                       : read(arguments, each);
    });
}

int diff_rules(const RulesArguments& arguments) {
    int exit_code = 0;
    const bool of_hub = arguments.other.empty();
    const auto first = load_rules(arguments.dir, false, exit_code);
    if (!first) {
        return 2;
    }
    const auto second =
        of_hub ? active_rules(arguments.api) : load_rules(arguments.other, false, exit_code);
    if (!second) {
        return 2;
    }
    const auto read = arguments.stream.empty() ? read_capture : read_stream_history;
    return compare_rules(of_hub ? second : first, of_hub ? first : second, arguments,
                         [&](const EachMessage& each) { return read(arguments, each); });
}

}  // namespace

void add_rules_diff_command(CLI::App& rules, int& exit_code) {
    auto arguments = std::make_shared<RulesArguments>();
    arguments->api = kDefaultApi;
    CLI::App* command = rules.add_subcommand(
        "diff", "Which messages of a capture or a stream two rule sets would route differently");
    command->add_option("A", arguments->dir, "Directory of rule files, or one file")->required();
    command->add_option("B", arguments->other,
                        "The changed rules. Without them, A is a change of the hub's active rules");
    CLI::Option* input = command->add_option("--input", arguments->input,
                                             "JSON Lines, one message a line; - for stdin");
    CLI::Option* stream =
        command->add_option("--stream", arguments->stream, "A stream of messages as they came")
            ->excludes(input);
    add_time_option(*command, "--since", arguments->since_ms,
                    "From then: 24h, or 2026-03-01T12:00:00Z")
        ->needs(stream);
    add_time_option(*command, "--until", arguments->until_ms, "Only before then")->needs(stream);
    add_api(command, arguments->api, arguments->json);
    add_devices_option(*command, arguments->devices);
    add_then_option(*command, arguments->then_ms);
    command->footer("Exit code: 0 none, 1 some, 2 something cannot be read or is refused.");
    command->callback([arguments, &exit_code] {
        if (arguments->stream.empty() && (arguments->input.empty() || arguments->other.empty())) {
            throw CLI::RequiredError(arguments->input.empty() ? "--input or --stream" : "B");
        }
        if (arguments->until_ms <= arguments->since_ms) {
            throw CLI::ValidationError("--until", "must be later than --since");
        }
        exit_code = diff_rules(*arguments);
    });
}

void add_rules_replay_command(CLI::App& rules, int& exit_code) {
    auto arguments = std::make_shared<ReplayArguments>();
    CLI::App* command = rules.add_subcommand(
        "replay", "Which past messages rule files would route differently than the active rules");
    add_api(command, arguments->api, arguments->rules.json);
    command->add_option("DIR", arguments->rules.dir, "Directory of rule files, or one file")
        ->required();
    CLI::Option* queue = command->add_option(
        "--queue", arguments->queue, "A queue that a rule fills with payloads as they came");
    CLI::Option* capture =
        command->add_option("--capture", arguments->rules.input, "A file of messages; - for stdin")
            ->excludes(queue);
    command->add_option("--since", arguments->since, "Only the queue's messages since 1h or a time")
        ->needs(queue);
    add_devices_option(*command, arguments->rules.devices);
    add_then_option(*command, arguments->rules.then_ms);
    command->footer("Exit code: 0 none, 1 some, 2 something cannot be read or is refused.");
    command->callback([arguments, queue, capture, &exit_code] {
        if (queue->empty() && capture->empty()) {
            throw CLI::RequiredError("--queue or --capture");
        }
        exit_code = replay_rules(*arguments);
    });
}

}  // namespace causeway::root
