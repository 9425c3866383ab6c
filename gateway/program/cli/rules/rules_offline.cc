#include "gateway/program/cli/rules/rules_offline.h"

#include <functional>
#include <iostream>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <absl/strings/str_replace.h>
#include <nlohmann/json.hpp>

#include "core/base/one_line.h"
#include "core/io/text_file.h"
#include "core/message/device_facts.h"
#include "gateway/access/auth/device.h"
#include "gateway/program/cli/shared/device_table.h"
#include "gateway/program/cli/shared/saved_lists.h"
#include "gateway/program/cli/shared/terminal.h"
#include "gateway/program/config/rules_directory.h"
#include "rules/engine/capture.h"
#include "rules/engine/explain.h"
#include "rules/engine/json_text.h"
#include "rules/engine/replay.h"

namespace causeway::root {
namespace {

std::optional<rules::CapturedMessage> read_one(const std::string& given) {
    std::string path = "--message";
    std::string text = given;
    if (given.find_first_not_of(" \t\r\n") == std::string::npos ||
        given[given.find_first_not_of(" \t\r\n")] != '{') {
        path = given;
        auto read = io::read_text(given, rules::kFileBytesMax);
        if (!read) {
            std::cerr << read.error().message << " (a message is a JSON object or a file)\n";
            return std::nullopt;
        }
        text = std::move(*read);
    }
    const rules::SourceFile source{path, text};
    auto message = rules::read_captured(path, 1, std::move(text));
    if (!message) {
        std::cerr << rules::to_string(message.error(), {&source, 1}) << "\n";
        return std::nullopt;
    }
    return std::move(*message);
}

// If not, stderr says why.
bool is_read_whole(const Lines& lines) {
    if (!lines.fault().empty()) {
        std::cerr << lines.fault() << "\n";
    }
    return lines.fault().empty();
}

void print_counters(const rules::Replay& replay) {
    const auto& counters = replay.counters();
    for (std::size_t i = 0; i < counters.size(); ++i) {
        const rules::RuleCounters& count = counters[i];
        if (count.matched > 0) {
            std::cerr << "  " << replay.set().rules()[i].id << ": matched " << count.matched
                      << ", passed " << count.passed << ", no result " << count.no_result
                      << ", failed " << count.failed << ", cut " << count.cut << ", outputs "
                      << count.outputs;
            if (count.remembered > 0) {
                std::cerr << ", remembered " << count.remembered << ", recalled " << count.recalled;
            }
            std::cerr << "\n";
        }
        if (count.not_json > 0) {
            std::cerr << "    in " << count.not_json << " of them the payload is not JSON\n";
        }
    }
    for (const auto& [name, totals] : replay.keys().totals()) {
        std::cerr << "  " << name.rule << ": keys " << totals.keys << ", timers fired "
                  << totals.fired_timers << ", held back " << totals.suppressed_by_once_per
                  << ", late " << totals.late_messages << ", repeated " << totals.duplicate_messages << ", refused "
                  << totals.refused_messages << "\n";
    }
}

// Prints differences as they come, since a stream can have more of them than memory holds.
class DifferencePrinter {
public:
    explicit DifferencePrinter(bool json) : json_(json) {}

    // Without a number, they are those after the last message.
    void add(const rules::LineDifference& change, const MessagePlace& place,
             const std::string& topic) {
        if (change.removed.empty() && change.added.empty()) {
            return;
        }
        json_ ? add_json(change, place, topic) : add_text(change, place, topic);
        of_messages_ += place.number == 0 ? 0 : 1;
        found_any_ = true;
    }
    void finish(std::uint64_t messages, const std::set<std::string>& fired) const {
        if (json_) {
            std::cout << held_ << (found_any_ ? "\n  " : "") << "],\n  \"fired_rules\": "
                      << nlohmann::json(fired).dump() << ",\n  \"messages\": " << messages
                      << "\n}\n";
        } else {
            std::cout << of_messages_ << " of " << messages << " messages are routed differently\n";
            if (fired.empty() && messages != 0) {
                std::cout << "no rule fires for any of them, so they do not test the change\n";
            }
        }
    }
    [[nodiscard]] bool found_any() const { return found_any_; }

private:
    // An error within so much output leaves no half of a JSON object behind.
    static constexpr std::size_t kHeldBytesMax = 1U << 20;

    void add_json(const rules::LineDifference& change, const MessagePlace& place,
                  const std::string& topic) {
        nlohmann::json one{{"message", place.number},
                           {"topic", topic},
                           {"removed", change.removed},
                           {"added", change.added}};
        if (place.partition) {
            one["partition"] = *place.partition;
            one["offset"] = place.offset;
        }
        held_ += found_any_ ? ",\n    " : "\n    ";
        held_ += absl::StrReplaceAll(
            one.dump(2, ' ', false, nlohmann::json::error_handler_t::replace), {{"\n", "\n    "}});
        if (held_.size() > kHeldBytesMax) {
            std::cout << std::exchange(held_, {});
        }
    }

    void add_text(const rules::LineDifference& change, const MessagePlace& place,
                  const std::string& topic) const {
        if (place.number == 0) {
            std::cout << "after the last message\n";
        } else if (place.partition) {
            std::cout << "partition " << *place.partition << ", offset " << place.offset << " on "
                      << one_line(topic) << "\n";
        } else {
            std::cout << "message " << place.number << " on " << one_line(topic) << "\n";
        }
        for (const std::string& output : change.removed) {
            std::cout << terminal_.paint("- " + one_line(output), Colour::kRed) << "\n";
        }
        for (const std::string& output : change.added) {
            std::cout << terminal_.paint("+ " + one_line(output), Colour::kGreen) << "\n";
        }
    }

    bool json_;
    Terminal terminal_{1};
    std::string held_ = "{\n  \"changed\": [";
    std::uint64_t of_messages_ = 0;
    bool found_any_ = false;
};

}  // namespace

std::shared_ptr<const rules::RuleSet> load_rules(const std::string& dir, bool json,
                                                 int& exit_code) {
    auto sources = read_rules(dir);
    if (!sources) {
        std::cerr << sources.error().message << "\n";
        exit_code = 2;
        return nullptr;
    }
    const std::vector<std::string> misnamed = misnamed_rules(dir);
    for (const std::string& path : misnamed) {
        std::cerr << "warning: " << path << " is not read: the name of a rule file ends in .json\n";
    }
    if (sources->empty()) {
        std::cerr << "warning: " << dir << ": there is no *.json below it, so no rule\n";
    }
    if (sources->empty() && !misnamed.empty()) {
        exit_code = 1;
        return nullptr;
    }
    auto set = rules::RuleSet::compile_new(*sources);
    if (set) {
        return *set;
    }
    const Terminal terminal(2);
    nlohmann::json faults = nlohmann::json::array();
    for (const rules::Diagnostic& diagnostic : set.error()) {
        faults.push_back({{"file", diagnostic.file},
                          {"line", diagnostic.line},
                          {"column", diagnostic.column},
                          {"message", diagnostic.message}});
        if (!json) {
            std::cerr << terminal.paint("error: ", Colour::kRed)
                      << rules::to_string(diagnostic, *sources) << "\n";
        }
    }
    if (json) {
        std::cout << nlohmann::json{{"errors", faults}}.dump(2) << "\n";
    }
    exit_code = 1;
    return nullptr;
}

std::optional<rules::KnownDevices> load_devices(const std::string& path) {
    rules::KnownDevices devices;
    if (path.empty()) {
        return devices;
    }
    auto in = open_devices(path);
    if (!in) {
        std::cerr << in.error().message << "\n";
        return std::nullopt;
    }
    std::uint64_t number = 0;
    for (std::string line; in->next(line);) {
        ++number;
        if (line.find_first_not_of(" \t\r") == std::string::npos) {
            continue;
        }
        std::string password;  // a list for an import may have one, and rules never see it
        const auto device = auth::parse_device(with_tags_as_object(std::move(line)), &password);
        if (!device) {
            std::cerr << path << ": line " << number << ": " << device.error().message << "\n";
            return std::nullopt;
        }
        const std::string facts = encode_device_facts(device->product, device->name, device->tags);
        devices.add({device->product, device->name, std::string(decode_device_facts(facts).tags)},
                    device->client_id);
    }
    return is_read_whole(*in) ? std::optional(std::move(devices)) : std::nullopt;
}

bool read_capture(const RulesArguments& arguments, const EachMessage& each) {
    const auto devices = load_devices(arguments.devices);
    if (!devices) {
        return false;
    }
    auto in = open_capture(arguments.input);
    if (!in) {
        std::cerr << in.error().message << "\n";
        return false;
    }
    std::uint32_t line = 0;
    for (std::string text; in->next(text);) {
        ++line;
        if (rules::plain_json(text).find_first_not_of(" \t\r") == std::string::npos) {
            continue;
        }
        auto message = rules::read_captured(arguments.input, line, std::move(text));
        if (!message) {
            std::cerr << rules::to_string(message.error()) << "\n";
            return false;
        }
        devices->complete(*message);
        each(*message, {line});
    }
    return is_read_whole(*in);
}

int explain_rules(const RulesArguments& arguments) {
    int exit_code = 0;
    const auto set = load_rules(arguments.dir, arguments.json, exit_code);
    if (!set) {
        return exit_code;
    }
    auto message = read_one(arguments.message);
    const auto devices = load_devices(arguments.devices);
    if (!message || !devices) {
        return 2;
    }
    devices->complete(*message);
    rules::ViewParts parts;
    Random random(1);
    const rules::EvalContext context{.now_ms = message->now_ms, .random = random};
    const auto explanations =
        rules::explain(*set, rules::view_of(*message, parts), context, !arguments.all);
    std::cout << (arguments.json ? rules::to_json(explanations) : rules::to_text(explanations));
    bool fired = false;
    for (const rules::Explanation& explanation : explanations) {
        fired = fired || explanation.verdict == rules::Verdict::kFired;
    }
    if (explanations.empty() && !arguments.json) {
        std::cout << "no rule has a source that matches '" << message->topic << "'\n";
    }
    return fired ? 0 : 1;
}

int run_rules(const RulesArguments& arguments) {
    int exit_code = 0;
    const auto set = load_rules(arguments.dir, arguments.json, exit_code);
    if (!set) {
        return exit_code;
    }
    rules::Replay replay(set);
    std::uint64_t messages = 0;
    std::uint64_t outputs = 0;
    std::uint64_t failures = 0;
    const auto print = [&](const rules::Evaluation& evaluation, const std::string& occasion) {
        outputs += evaluation.outputs.size();
        failures += evaluation.failures.size();
        for (const std::string& output : replay.lines()) {
            std::cout << "{" << occasion << ",\"output\":" << output << "}\n";
        }
    };
    const auto pass_time = [&](std::uint64_t until_ms) {
        while (const rules::Evaluation* timer = replay.next_timer(until_ms)) {
            print(*timer, "\"timer_at_ms\":" + std::to_string(replay.keys().now()));
        }
    };
    const bool read =
        read_capture(arguments, [&](const rules::CapturedMessage& message, MessagePlace place) {
            const std::uint64_t line = place.number;
            ++messages;
            pass_time(message.timestamp_ms);
            print(replay.run(message, line), "\"message\":" + std::to_string(line) + ",\"topic\":" +
                                                 nlohmann::json(message.topic).dump());
        });
    if (!read) {
        return 2;
    }
    pass_time(replay.keys().now() + arguments.then_ms);
    const Terminal terminal(2);
    std::cerr << messages << " messages, " << outputs << " outputs, "
              << terminal.paint(std::to_string(failures) + " failures",
                                failures > 0 ? Colour::kRed : Colour::kGreen)
              << "\n";
    print_counters(replay);
    if (!replay.keys().totals().empty() && arguments.then_ms == 0) {
        std::cerr << "The clock stopped at the last message's timestamp. --then 1h lets later "
                     "timers fire and windows end.\n";
    }
    return failures > 0 ? 1 : 0;
}

int compare_rules(const std::shared_ptr<const rules::RuleSet>& before,
                  const std::shared_ptr<const rules::RuleSet>& after,
                  const RulesArguments& arguments,
                  const std::function<bool(const EachMessage&)>& source) {
    rules::Comparison comparison(before, after);
    DifferencePrinter printer(arguments.json);
    std::uint64_t messages = 0;
    const bool read = source([&](const rules::CapturedMessage& message, const MessagePlace& place) {
        ++messages;
        printer.add(comparison.run(message, place.number), place, message.topic);
    });
    if (!read) {
        return 2;
    }
    printer.add(comparison.pass_time(comparison.now_ms() + arguments.then_ms), {}, "");
    printer.finish(messages, comparison.fired_rules());
    return printer.found_any() ? 1 : 0;
}

}  // namespace causeway::root
