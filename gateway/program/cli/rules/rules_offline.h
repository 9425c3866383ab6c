// What `causeway rules` does without a server, with the hub's own engine. Each prints to standard
// output, says what is wrong on standard error, and gives the exit code.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "rules/engine/capture.h"
#include "rules/engine/rule_set.h"

namespace causeway::root {

struct RulesArguments {
    std::string dir;      // a directory of rule files, or one file
    std::string other;    // diff: the second
    std::string message;  // explain: JSON, or a file that holds it
    std::string input;    // run, diff: a capture; "-" is standard input
    std::string devices;  // a list of them; may be empty
    std::string junit;
    std::string api;
    std::string stream;  // diff: its records of this time take the place of a capture
    std::uint64_t since_ms = 0;
    std::uint64_t until_ms = ~std::uint64_t{0};
    std::uint64_t then_ms = 0;  // pass after the last message
    bool json = false;
    bool all = false;
};

// The set, or null after what is wrong was printed; `exit_code` is then 1 (refused) or 2 (not
// readable).
std::shared_ptr<const rules::RuleSet> load_rules(const std::string& dir, bool json, int& exit_code);

// The devices of a list, or none for an empty path; nullopt after what is wrong was printed.
std::optional<rules::KnownDevices> load_devices(const std::string& path);

struct MessagePlace {
    std::uint64_t number = 0;  // from 1; in a capture, its line
    std::optional<std::uint32_t> partition{};
    std::uint64_t offset = 0;
};
using EachMessage = std::function<void(const rules::CapturedMessage&, const MessagePlace&)>;
// Calls `each` with every message of the capture `input`, and its line. False: it cannot be read,
// and why was printed.
bool read_capture(const RulesArguments& arguments, const EachMessage& each);
// Prints the messages of `source` that the two sets route differently.
int compare_rules(const std::shared_ptr<const rules::RuleSet>& before,
                  const std::shared_ptr<const rules::RuleSet>& after,
                  const RulesArguments& arguments,
                  const std::function<bool(const EachMessage&)>& source);

int explain_rules(const RulesArguments& arguments);
int run_rules(const RulesArguments& arguments);

}  // namespace causeway::root
