#include "gateway/apps/rule_deletions.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "core/base/concat.h"
#include "core/base/gather.h"
#include "core/streaming/settings.h"
#include "gateway/apps/apps.h"
#include "gateway/http/setting_json.h"
#include "gateway/streams/client/deletion.h"

namespace causeway::api {
namespace {

// The command that gives the stream the retention of `wanted`.
std::string stream_confirmation(const streaming::Definition& stream,
                                const streaming::Settings& wanted) {
    streaming::Settings before = stream.settings;
    streaming::Settings after = with_retention_of(wanted, before);
    const Json held = json_of_table(table_of(before));
    Json changed = json_of_table(table_of(after));
    for (const auto& item : held.items()) {
        if (changed.at(item.key()) == item.value()) {
            changed.erase(item.key());
        }
    }
    return concat("causeway stream set ", stream.name, " --settings '", changed.dump(), "'");
}

// `is_new`: the rules in force do not declare the same retention.
void find_stream_deletion(partitions::Client& client, const rules::StreamConfig& declared,
                          bool is_new, const std::shared_ptr<Gathering<RuleDeletions>>& all) {
    const auto take = [all, is_new, name = declared.name](const partitions::Deletion& counted,
                                                          const std::string& confirmation) {
        if (counted.any() || (counted.fault == streaming::Fault::kUnavailable && is_new)) {
            all->whole.push_back({RuleDeletion::Kind::kStream, name,
                                  counted.any() ? counted.text(name) : "", confirmation});
        }
        all->arrive();
    };
    client.catalog.find_fresh(
        declared.name,
        [&client, declared, take](streaming::Fault fault, const partitions::StreamPtr& stream) {
            if (!stream) {
                take({.fault = fault}, {});
                return;
            }
            const auto wanted =
                declared_over(stream->settings, declared.settings, declared.left_out);
            partitions::count_deletion(
                client.calls, *stream, wanted,
                [take, command = stream_confirmation(*stream, wanted)](
                    const partitions::Deletion& counted) { take(counted, command); });
        });
}

}  // namespace

void find_rule_deletions(Apps& apps, const rules::RuleSet& wanted, const rules::RuleSet* in_force,
                         MonoMs within_ms, TakeRuleDeletions done) {
    const auto all = gather<RuleDeletions>(1, [told = std::move(done)](auto found) mutable {
        std::ranges::sort(found, {}, &RuleDeletion::name);
        told(std::move(found));
    });
    for (const rules::QueueConfig& queue : wanted.queues()) {
        const std::uint32_t retention_s = queue.retention_s.value_or(0);
        if (retention_s == 0) {
            continue;
        }
        const auto* before = in_force == nullptr ? nullptr : in_force->find_queue(queue.name);
        const bool is_new =
            before == nullptr || mq::is_shorter(retention_s, before->retention_s.value_or(0));
        all->expect_another();
        queues::count_deletion(
            apps.client().calls, queue.name, {.retention_s = retention_s}, within_ms,
            [all, is_new, retention_s, name = queue.name](queues::Deletion counted) {
                if (counted.any() || (counted.unknown && is_new)) {
                    all->whole.push_back(
                        {RuleDeletion::Kind::kQueue, name, counted.any() ? counted.text(name) : "",
                         concat("causeway queue update ", name, " --retention ", retention_s)});
                }
                all->arrive();
            });
    }
    for (const rules::StreamConfig& stream : wanted.streams()) {
        if (!may_delete(stream)) {
            continue;
        }
        const auto* before = in_force == nullptr ? nullptr : in_force->find_stream(stream.name);
        const bool is_new = before == nullptr || !may_delete(*before) ||
                            with_retention_of(before->settings, stream.settings) != stream.settings;
        all->expect_another();
        find_stream_deletion(apps.streams(), stream, is_new, all);
    }
    all->arrive();
}

// These are the ways in which a stream can be keeping old records.
bool may_delete(const rules::StreamConfig& declared) {
    const std::array<streaming::Settings, 4> keepers{
        {{}, {.retention_ms = std::nullopt}, {.deletes = false}, {.compacts = true}}};
    return std::ranges::any_of(keepers, [&](const streaming::Settings& held) {
        return keeps_less(held, declared_over(held, declared.settings, declared.left_out));
    });
}

}  // namespace causeway::api
