#include "rules/engine/parker.h"

#include <utility>

#include "core/base/hash.h"
#include "core/base/one_line.h"
#include "rules/engine/memory/kept_message.h"

namespace causeway::rules {
namespace {

constexpr std::size_t kCauseBytesMax = 256;
constexpr std::size_t kHashedBytesMax = 16U << 20U;
constexpr std::size_t kParkedFramingBytes = 192;  // with the rule's id

std::string original_bytes(const Rule& rule, const RuleRun& run, OwedOutputs owed,
                           bool with_payload) {
    Original original{
        rule.id, std::move(owed), keep_message(run.message, with_payload), with_payload, {}};
    if (run.recall != nullptr) {
        keyed::Recall bare = *run.recall;
        bare.message = {};
        encode(bare, original.recall);
    }
    return encoded(original);
}

}  // namespace

std::uint64_t Parker::array_hash() {
    if (std::string json; missing_.array == 0 && array_.is(Type::kArray)) {
        append_json(array_, kHashedBytesMax, json);
        missing_.array = hash64(json);
    }
    return missing_.array;
}

void Parker::park(const Rule& rule, const RuleRun& run, const Failure& why, OutputBudget& budget,
                  Evaluation& out) {
    missing_.finish(rule);
    const bool as_before = missing_.ranges.empty() && run.owed != nullptr;
    Parked parked{run.index,
                  first_words(why.action + (why.resource.empty() ? "" : " " + why.resource) + ": " +
                                  why.error,
                              kCauseBytesMax),
                  original_bytes(rule, run, as_before ? *run.owed : missing_, false), republish_};
    std::size_t bytes = parked.cause.size() + parked.original.size() + kParkedFramingBytes;
    if (republish_ == 0 && !in_entry_) {
        // Such an entry has no packet, and so has room for one.
        parked.payload = run.message.payload;
        bytes += std::exchange(copied_, true) ? run.message.payload.size() : 0;
    }
    if (!budget.take_to_park(bytes)) {
        out.unparked_rule = run.index;
        ++out.unparked;
        return;
    }
    out.parked.push_back(std::move(parked));
}

// It leaves half of what is for error actions to those, and to what is parked.
std::string Parker::original_of(const Rule& rule, const RuleRun& run, OwedOutputs::Range made,
                                OutputBudget& budget) {
    const std::size_t room = budget.own_room(OutputBudget::kErrors);
    const std::size_t kept = EvalLimits{}.output_bytes;
    if (room < kept + run.message.payload.size()) {
        return {};
    }
    OwedOutputs owed{{}, {made}, array_hash()};
    owed.finish(rule);
    std::string bytes = original_bytes(rule, run, std::move(owed), true);
    if (room < kept + bytes.size()) {
        return {};
    }
    budget.take(OutputBudget::kErrors, bytes.size());
    return bytes;
}

}  // namespace causeway::rules
