#include "rules/engine/memory/rehearsal.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "rules/engine/memory/kept_message.h"

namespace causeway::rules {

const Evaluation* Rehearsal::next_timer(SetMs until, const EvalContext& context) {
    while (auto recalls = exhausted() ? std::nullopt : keys_.advance(until)) {
        if (!recalls->empty()) {
            all_.clear();
            go_round(std::move(*recalls), context);
            return &all_;
        }
    }
    return nullptr;
}

const Evaluation& Rehearsal::run(const MessageView& message, const EvalContext& context) {
    evaluator_.evaluate(set_, message, context, counters_, all_);
    std::vector<keyed::DeferredRun> recalls;
    observe(all_, recalls);
    go_round(std::move(recalls), context);
    return all_;
}

// Through their bytes, as in a hub.
void Rehearsal::observe(const Evaluation& evaluation, std::vector<keyed::DeferredRun>& recalls) {
    keyed::Observation observation;
    for (const Remembered& one : evaluation.remembered) {
        if (decode(one.observation, observation)) {
            std::ranges::move(keys_.observe(observation), std::back_inserter(recalls));
        }
    }
}

void Rehearsal::go_round(std::vector<keyed::DeferredRun> recalls, const EvalContext& context) {
    constexpr std::size_t kRecallsMax = 100'000;  // of rules that feed each other
    last_recall_.reset();
    Evaluation one;
    for (std::size_t i = 0; i < std::min(recalls.size(), kRecallsMax) && !exhausted(); ++i) {
        const keyed::DeferredRun& recall = last_recall_.emplace(std::move(recalls[i]));
        const auto rule = set_.rule_for(recall);
        KeptMessage message;
        if (!rule || !read_kept_message(recall.message, message)) {
            continue;
        }
        EvalContext then = context;
        then.now_ms = recall.at;
        evaluator_.recall(set_, {*rule, recall, message.view}, then, counters_, one);
        std::size_t bytes = recall.message.encoded_for_rules.size();
        for (const Output& output : one.outputs) {
            bytes += output.body.size() + output.key.size();
        }
        work_left_ -= std::min<std::uint64_t>(work_left_, 1 + one.outputs.size() + bytes / 1024);
        observe(one, recalls);
        std::ranges::move(one.outputs, std::back_inserter(all_.outputs));
        std::ranges::move(one.failures, std::back_inserter(all_.failures));
    }
}

}  // namespace causeway::rules
