// Runs a JSON Schema on a value. schema_reader.cc makes one.
#include "rules/engine/validation/json_schema.h"

#include <algorithm>

#include "core/base/one_line.h"
#include "rules/engine/functions.h"
#include "rules/engine/validation/keyword.h"

namespace causeway::rules {
namespace validation {
namespace {

constexpr std::size_t kKeywordDepthMax = 512;
constexpr std::uint64_t kKeywordSteps = 2;
constexpr std::size_t kKeyInPlaceBytesMax = 64;

// In 64ths of a step. valijson copies the key of each member that it goes through.
std::uint64_t price_of(const Value& value, std::uint64_t weight) {
    if (const WideNumber* wide = value.as_wide()) {
        return 4 * wide->digits.size();
    }
    if (value.is(Type::kArray)) {
        return weight * value.items().size();
    }
    if (!value.is(Type::kObject)) {
        return 0;
    }
    std::uint64_t price = weight * value.members().size();
    for (const Member& member : weight > 1 ? value.members() : std::span<const Member>()) {
        price += member.key.size();
    }
    return price;
}

// Returns whether `part` lies in `whole`, and then puts the way to it in front of `place`.
bool find_place(const Value& whole, const Value* part, std::string& place) {
    if (whole.is(Type::kArray)) {
        for (std::size_t i = 0; i < whole.items().size(); ++i) {
            if (find_place(whole.items()[i], part, place)) {
                place.insert(0, "/" + std::to_string(i));
                return true;
            }
        }
    } else if (whole.is(Type::kObject)) {
        for (const Member& member : whole.members()) {
            if (find_place(member.value, part, place)) {
                place.insert(0, "/" + first_words(member.key, kKeyInPlaceBytesMax));
                return true;
            }
        }
    }
    return &whole == part;
}

// SQL can put undefined into arrays and objects, and JSON leaves that out. It is also true when the
// budget has run out.
bool has_holes(Machine& machine, const Value& value) {
    const auto is_hole = [&machine](const Value& one) {
        return one.undefined() || has_holes(machine, one);
    };
    if (value.is(Type::kArray)) {
        return !machine.charge(1 + value.items().size() / 8) ||
               std::ranges::any_of(value.items(), is_hole);
    }
    return value.is(Type::kObject) &&
           (!machine.charge(1 + value.members().size() / 8) ||
            std::ranges::any_of(value.members(), is_hole, &Member::value));
}

Value as_json(Machine& machine, const Value& value) {
    if (!has_holes(machine, value) || machine.failed()) {
        return value;
    }
    const std::string_view json = want_bytes(machine, value);
    bool ok = false;
    const auto again =
        machine.failed() ? std::nullopt : machine.document().decode(json, machine.arena(), ok);
    return again && ok ? *again : out_of_memory(machine);
}

}  // namespace

bool Keyword::validate(const valijson::adapters::Adapter& target,
                       const std::vector<std::string>& /*context*/,
                       valijson::ValidationResults* /*results*/) const {
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-static-cast-downcast): a Run shows nothing else
    const Node& node = static_cast<const View&>(target).node();
    Run& run = *node.run;
    if (run.depth == kKeywordDepthMax) {
        run.machine.fail(FailReason::kBudget, "the schema and the value are nested too deeply");
    }
    if (run.machine.failed() ||
        !run.machine.charge(kKeywordSteps + price_of(*node.value, weight_) / 64)) {
        return false;
    }
    const Run::Blame before = run.blame;
    ++run.depth;
    const bool holds = test_(run, *node.value);
    --run.depth;
    if (holds) {
        run.blame = before;
    } else if (!demand_.empty()) {
        run.blame = {node.value, demand_};
    }
    return holds;
}

}  // namespace validation

JsonSchema::~JsonSchema() = default;

bool JsonSchema::matches(Machine& machine, const Value& value, std::string* why) const {
    if (value.undefined() || value.is(Type::kBytes)) {
        if (why != nullptr) {
            *why = value.undefined() ? "the value is missing" : "the value is not JSON";
        }
        return false;
    }
    const Value json = validation::as_json(machine, value);
    validation::Run run(machine);
    if (machine.failed() || run.matches(*schema_, json)) {
        return true;
    }
    if (why != nullptr && !machine.failed()) {
        std::string place;
        validation::find_place(json, run.blame.value, place);
        *why = (place.empty() ? "the value" : place) + " " + std::string(run.blame.demand);
    }
    return false;
}

}  // namespace causeway::rules
