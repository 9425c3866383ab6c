// One keyword of a JSON Schema, as a constraint of valijson that pays for its work and says what it
// demands. For rules/engine/validation only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "rules/engine/machine.h"
#include "rules/engine/validation/adapter.h"

// It needs the declarations of adapter.h.
#include <valijson/validator.hpp>

namespace causeway::rules::validation {

// One validation.
struct Run {
    // The value that has failed a keyword, and what that demands.
    struct Blame {
        const Value* value = nullptr;
        std::string_view demand;
    };

    explicit Run(Machine& paying) : machine(paying) {}

    bool matches(const valijson::Subschema& schema, const Value& value) {
        return validator.validate(schema, View(value, this), nullptr);
    }

    Machine& machine;
    valijson::Validator validator;
    Blame blame;
    std::size_t depth = 0;
};

class Keyword final : public valijson::constraints::PolyConstraint {
public:
    using Test = std::function<bool(Run& run, const Value& value)>;

    // `demand` is empty if a keyword of a subschema takes the blame. `weight` is the price of each
    // item or member of the value, in 64ths of a step.
    Keyword(Test test, std::string demand, std::uint64_t weight)
        : test_(std::move(test)), demand_(std::move(demand)), weight_(weight) {}

    bool validate(const valijson::adapters::Adapter& target,
                  const std::vector<std::string>& context,
                  valijson::ValidationResults* results) const override;

private:
    Constraint* cloneInto(void* memory) const override { return new (memory) Keyword(*this); }
    [[nodiscard]] std::size_t sizeOf() const override { return sizeof(Keyword); }

    Test test_;
    std::string demand_;
    std::uint64_t weight_;
};

}  // namespace causeway::rules::validation
