// How the machine reads what the functions with memory give.
#include <algorithm>

#include "rules/engine/functions.h"
#include "rules/engine/machine.h"
#include "rules/engine/memory/kept_value.h"

namespace causeway::rules {
namespace {

Value of_numbers(Machine& machine, const KeptCall& call, const keyed::ValueSummary& summary) {
    if (!summary.has_numbers) {
        return call.reading == Reading::kCounter ? Value::integer(0) : Value{};
    }
    switch (call.reading) {
        case Reading::kMin:
            return value_of_number(summary.min);
        case Reading::kMax:
            return value_of_number(summary.max);
        case Reading::kAverage:
            return finite(machine, summary.sum.decimal() / static_cast<double>(summary.count));
        case Reading::kPercentile:
            return finite(machine, keyed::percentile(summary, call.fraction));
        default:
            return summary.sum.is_decimal ? finite(machine, summary.sum.decimal())
                                          : value_of_number(summary.sum);
    }
}

const keyed::FunctionResult& result_of(const keyed::DeferredRun* recall, std::uint64_t cell) {
    static const keyed::FunctionResult nothing;
    if (recall == nullptr) {
        return nothing;
    }
    const auto found =
        std::find_if(recall->results.begin(), recall->results.end(),
                     [cell](const keyed::FunctionResult& one) { return one.function_id == cell; });
    return found == recall->results.end() ? nothing : *found;
}

}  // namespace

// An alias may have another value in here.
Value Machine::argument(std::uint32_t node) {
    slots_.assign(slots_.size(), Slot{});
    in_argument_ = true;
    const Value value = evaluate(node);
    in_argument_ = false;
    slots_.assign(slots_.size(), Slot{});
    return value;
}

Value Machine::kept(const Node& node) {
    const Keeping& keeping = *program_->keeping;
    const KeptCall& call = keeping.calls[node.extra];
    const keyed::FunctionResult& result = result_of(recall_, keeping.cells[call.cell].id);
    const auto end = static_cast<std::int64_t>(recall_ == nullptr ? 0 : recall_->window_end);
    read_kept_value_ = read_kept_value_ || call.reading != Reading::kFlag;
    switch (call.reading) {
        case Reading::kFlag:
            return Value::boolean(result.boolean_value);
        case Reading::kPrevious:
            return result.summary.last.empty() && node.count != 0
                       ? evaluate(operands(node)[0])
                       : value_of_kept(*this, result.summary.last);
        case Reading::kCount:
            return Value::integer(static_cast<std::int64_t>(result.summary.count));
        case Reading::kFirst:
            return value_of_kept(*this, result.summary.first);
        case Reading::kLast:
            return value_of_kept(*this, result.summary.last);
        case Reading::kWindowStart:
            return Value::integer(recall_ != nullptr && recall_->window_start
                                      ? static_cast<std::int64_t>(*recall_->window_start)
                                      : end - static_cast<std::int64_t>(keeping.window.size));
        case Reading::kWindowEnd:
            return Value::integer(end);
        default:
            return of_numbers(*this, call, result.summary);
    }
}

}  // namespace causeway::rules
