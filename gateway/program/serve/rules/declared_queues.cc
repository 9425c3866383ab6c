#include "gateway/program/serve/rules/declared_queues.h"

#include <span>
#include <utility>
#include <vector>

#include <absl/strings/str_join.h>
#include <spdlog/spdlog.h>

namespace causeway::root {
namespace {

// Until the next count, while a set is silent and while an operator is awaited.
constexpr MonoMs kRecountSoonMs = 200;
constexpr MonoMs kRecountMs = 2'000;

}  // namespace

DeclaredQueues::DeclaredQueues(io::Loop& loop, router::RulesRouter& router, bool has_api)
    : router_(router), has_api_(has_api), timer_(loop, [this] { count(); }) {}

void DeclaredQueues::use(node::Node& node, Set set, Set canary, bool own_files) {
    node_ = &node;
    set_ = std::move(set);
    canary_ = std::move(canary);
    ++uses_;
    unconfirmed_.clear();
    reported_.clear();
    for (const rules::QueueConfig& queue : set_->queues()) {
        if (own_files && has_api_ && queue.retention_s.value_or(0) != 0) {
            unconfirmed_.emplace(Kind::kQueue, queue.name);
        }
    }
    for (const rules::StreamConfig& stream : set_->streams()) {
        if (own_files && has_api_ && api::may_delete(stream)) {
            unconfirmed_.emplace(Kind::kStream, stream.name);
        }
    }
    declare();
    timer_.start(0);
}

void DeclaredQueues::declare() {
    std::vector<node::QueueDeclaration> queues;
    const auto add = [&](const rules::QueueConfig& queue) {
        queues.push_back({queue.name, queue.max_messages, queue.max_bytes,
                          queue.visibility_timeout_s, queue.retention_s, queue.max_receive_count,
                          queue.dead_letter, unconfirmed_.contains({Kind::kQueue, queue.name})});
    };
    for (const rules::QueueConfig& queue : set_->queues()) {
        add(queue);
    }
    for (const auto& queue : canary_ ? canary_->queues() : std::span<const rules::QueueConfig>()) {
        if (set_->find_queue(queue.name) == nullptr) {
            add(queue);
        }
    }
    node_->declare_queues(queues);
    std::set<std::string> waiting;
    for (const auto& [kind, name] : unconfirmed_) {
        if (kind == Kind::kStream) {
            waiting.insert(name);
        }
    }
    router_.confirm_streams(set_, waiting);
}

// The count is repeated, so it reads only the first page of a long queue.
void DeclaredQueues::count() {
    if (unconfirmed_.empty() || apps_ == nullptr) {
        return;
    }
    api::find_rule_deletions(*apps_, *set_, nullptr, 0, [this, use = uses_](const auto& found) {
        if (use == uses_) {
            take(found);
        }
    });
}

void DeclaredQueues::take(const api::RuleDeletions& found) {
    Names waiting;
    for (const api::RuleDeletion& one : found) {
        if (!unconfirmed_.contains({one.kind, one.name})) {
            continue;
        }
        waiting.emplace(one.kind, one.name);
        if (!one.what.empty() && reported_.emplace(one.kind, one.name).second) {
            spdlog::warn(
                "rules: a retention is not in force, because it would delete {} at once; confirm "
                "it with `{}`, or change the file",
                one.what, one.confirmation);
        }
    }
    std::erase_if(reported_, [&](const auto& one) { return !waiting.contains(one); });
    if (waiting != unconfirmed_) {
        unconfirmed_ = std::move(waiting);
        declare();
    }
    timer_.start(reported_.empty() ? kRecountSoonMs : kRecountMs);
}

std::vector<Standing> DeclaredQueues::standings() const {
    if (reported_.empty()) {
        return {};
    }
    const auto name_of = [](std::string* out, const auto& one) { out->append(one.second); };
    return {{"declarations",
             "the retention of " + absl::StrJoin(reported_, ", ", name_of) + " is not confirmed",
             "a retention would delete messages at once, and waits for a confirmation; the "
             "log says how"}};
}

}  // namespace causeway::root
