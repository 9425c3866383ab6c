// A canary as the control group's document holds it: which version of the rules is tried on which
// share of the clients, and how the last trial ended (docs/rules/watching-rules.md). Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cluster/control/command.h"
#include "gateway/http/json_body.h"
#include "rules/engine/rule_set.h"

namespace causeway::api {

struct Canary {
    std::uint64_t revision = 0;  // of its document; 0: there has been no canary
    std::uint64_t version = 0;
    std::uint64_t base = 0;   // it runs only while this version is active
    std::uint32_t share = 0;  // of 10,000
    std::uint64_t for_s = 300;
    std::uint64_t min_messages = 100;
    bool manual = false;
    std::uint64_t started_at_ms = 0;
    std::string state;       // "running", "promoted" or "withdrawn"
    bool promoting = false;  // it still runs, but can no longer be withdrawn
    std::string reason;
    std::uint64_t ended_at_ms = 0;
    std::vector<std::uint64_t> never_active;  // kept versions that were tried and not promoted

    [[nodiscard]] bool runs() const { return state == "running"; }
};

[[nodiscard]] Canary canary_in(const control::Documents& documents);
// Returns the version that is being tried, or 0.
[[nodiscard]] std::uint64_t tried_version(const control::Model& model);
// The canary as JSON, with the field names of the API.
[[nodiscard]] Json json_of(const Canary& canary);
// The command that stores the canary. It is refused if the document changed since it was read.
[[nodiscard]] control::PutDocument put_of(const Canary& canary);

[[nodiscard]] std::vector<rules::SourceFile> sources_of(
    const std::vector<control::RuleFile>& files);

// From the member "canary" of a request. What is wrong becomes the problem of `wishes`.
[[nodiscard]] Canary wished_canary(JsonFields wishes);
// Effect: `wish` becomes the canary of the model's next version of rules.
void begin_canary(Canary& wish, const control::Model& model, std::uint64_t now_ms);
// Why `files` cannot be tried beside `active`; empty: they can. Precondition: both compile.
[[nodiscard]] std::string canary_obstacle(const control::Model& model,
                                          std::span<const rules::SourceFile> active,
                                          std::span<const rules::SourceFile> files);

}  // namespace causeway::api
