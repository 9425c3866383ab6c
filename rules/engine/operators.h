// The operators of the rules' SQL: logic, comparison, arithmetic, CASE, and the constructors of
// arrays and objects. The tables of cases in test/rules are their specification.
#pragma once

#include "rules/engine/machine.h"

namespace causeway::rules::operators {

Value negation(Machine& machine, const Value& value);
Value connective(Machine& machine, const Node& node);
Value negate(Machine& machine, const Value& value);
Value binary(Machine& machine, const Node& node);
Value in(Machine& machine, const Node& node);
Value between(Machine& machine, const Node& node);
Value like(Machine& machine, const Node& node);
Value case_searched(Machine& machine, const Node& node);
Value case_of(Machine& machine, const Node& node);
Value list(Machine& machine, const Node& node);
Value object(Machine& machine, const Node& node);

}  // namespace causeway::rules::operators
