#include "core/state/shadow/shadows.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/concat.h"
#include "core/base/seeded_bug.h"
#include "core/shadow/topics.h"
#include "core/shadow/tree.h"

namespace causeway::state {
namespace {

constexpr std::string_view kOtherVersion = "the shadow has another version";
constexpr std::string_view kNoShadow = "there is no such shadow";

ShadowTable::StoredRow row_of_shadow(const shadow::Request& request) {
    return {ShadowTable::row_key(ShadowTable::Kind::kShadow, request.subject, request.name)};
}

}  // namespace

shadow::Answer Shadows::publish_accepted(const shadow::Request& request,
                                         std::string_view topic_suffix,
                                         ShadowNotifier::PayloadMaker text) {
    const bool waits = shadow::waits(request.sender);
    if (!waits || !std::holds_alternative<shadow::GetShadow>(request.action)) {
        notifier_.publish(shadow::shadow_topic(request.subject, request.name, topic_suffix), text);
    }
    return {200, waits ? text() : std::string()};
}

shadow::Answer Shadows::apply(const shadow::Request& request, const shadow::GetShadow& /*get*/) {
    ShadowTable::StoredRow stored_row = row_of_shadow(request);
    shadow::ShadowRow row;
    if (!table_.load_row(stored_row, row) || !row.exists) {
        return shadow::rejection(404, kNoShadow, timestamp_and_token_of(request), &row);
    }
    return publish_accepted(request, "get/accepted",
                            [&] { return shadow_json(row, timestamp_and_token_of(request)); });
}

shadow::Answer Shadows::apply(const shadow::Request& request, const shadow::UpdateShadow& update) {
    const shadow::Stamp stamp = timestamp_and_token_of(request);
    ShadowTable::StoredRow stored_row = row_of_shadow(request);
    shadow::ShadowRow before;
    const bool has_row = table_.load_row(stored_row, before);
    if (!has_row && request.needs_record && !table_.has_device_record(request.subject)) {
        return shadow::rejection(404, "there is no such device", stamp);
    }
    if (update.version.value_or(before.version) != before.version &&
        !CAUSEWAY_BUG(kVersionCheckedBeforeLog)) {
        return shadow::rejection(409, kOtherVersion, stamp, &before);
    }
    const std::string state = shadow::merged(before.state, update.change, stamp.time_s);
    constexpr std::size_t kReplayedStateBytesMax = 16U << 10;
    const std::size_t bytes_max =
        context_.below_level_21() ? kReplayedStateBytesMax : shadow::kStateBytesMax;
    if (const std::size_t bytes = shadow::json_size(state); bytes > bytes_max) {
        return shadow::rejection(
            413, concat("the state would have ", bytes, " bytes, and may have ", bytes_max), stamp);
    }
    if (state.size() > before.state.size() && !table_.has_capacity(state.size(), request.subject)) {
        return shadow::rejection(507, "the set has no room for more shadows", stamp);
    }
    const auto version = has_row || request.name.empty() ? std::optional(before.version)
                                                         : admit_new_named_shadow(request.subject);
    if (!version) {
        return shadow::rejection(403, "a device has at most 16 named shadows", stamp);
    }
    const shadow::ShadowRow after{*version + 1, true, state};
    shadow::Answer answer = publish_accepted(request, "update/accepted", [&] {
        return shadow::accepted_json(update.change, after.version, stamp);
    });
    if (const std::string delta = shadow::delta_of(state); !delta.empty()) {
        notifier_.publish(shadow::shadow_topic(request.subject, request.name, "update/delta"),
                          [&] { return shadow::delta_json(delta, after.version, stamp); });
    }
    store_and_notify(request, stored_row, before, after);
    return answer;
}

shadow::Answer Shadows::apply(const shadow::Request& request, const shadow::DeleteShadow& removal) {
    const shadow::Stamp stamp = timestamp_and_token_of(request);
    ShadowTable::StoredRow stored_row = row_of_shadow(request);
    shadow::ShadowRow before;
    if (!table_.load_row(stored_row, before) || !before.exists) {
        return shadow::rejection(404, kNoShadow, stamp, &before);
    }
    if (removal.version.value_or(before.version) != before.version) {
        return shadow::rejection(409, kOtherVersion, stamp, &before);
    }
    const std::uint64_t version = before.version + 1;
    store_and_notify(request, stored_row, before,
                     {CAUSEWAY_BUG(kDeletionResetsVersion) ? 0 : version, false, {}});
    return publish_accepted(request, "delete/accepted",
                            [&] { return deleted_json(version, stamp); });
}

void Shadows::store_and_notify(const shadow::Request& request,
                               const ShadowTable::StoredRow& stored_row,
                               const shadow::ShadowRow& before, const shadow::ShadowRow& after) {
    table_.put_row(stored_row, after);
    ++table_.mutable_totals().changes;
    table_.mutable_totals().shadows += after.exists ? 1 : 0;
    table_.mutable_totals().shadows -= before.exists ? 1 : 0;
    const std::string topic =
        shadow::shadow_topic(request.subject, request.name, "update/documents");
    const auto documents = [&] {
        return documents_json(request, before, after, timestamp_and_token_of(request));
    };
    if (after.exists) {
        notifier_.publish(topic, documents);
    }
    notifier_.emit_event(EventKind::kShadowUpdated, request.subject, topic, documents);
}

// If a device is at its limit of named shadows, a deleted shadow's row is reused. From then on a
// new shadow counts on from the highest version of all, so that no version of a name is repeated.
std::optional<std::uint64_t> Shadows::admit_new_named_shadow(std::string_view device) {
    std::size_t names = 0;
    std::uint64_t highest = 0;
    std::string deleted;
    table_.scan_subject_rows(ShadowTable::Kind::kShadow, device, {},
                             [&](auto name, std::string_view bytes) {
                                 if (shadow::ShadowRow row; !name.empty() && decode(bytes, row)) {
                                     ++names;
                                     highest = std::max(highest, row.version);
                                     deleted = row.exists ? deleted : std::string(name);
                                 }
                                 return true;
                             });
    if (names < shadow::kNamedShadowsMax) {
        return 0;
    }
    if (deleted.empty()) {
        return std::nullopt;
    }
    erase_row(ShadowTable::row_key(ShadowTable::Kind::kShadow, device, deleted));
    return highest;
}

void Shadows::erase_row(std::string_view key) {
    ShadowTable::StoredRow stored_row{std::string(key)};
    if (shadow::ShadowRow row; table_.load_row(stored_row, row)) {
        table_.mutable_totals().shadows -= row.exists ? 1 : 0;
        table_.erase_row(stored_row);
    }
}

void Shadows::erase_device_rows(std::string_view device) {
    std::vector<std::string> keys;
    table_.scan_subject_rows(
        ShadowTable::Kind::kShadow, device, {}, [&](std::string_view name, auto /*row*/) {
            keys.push_back(ShadowTable::row_key(ShadowTable::Kind::kShadow, device, name));
            return true;
        });
    for (const std::string& key : keys) {
        erase_row(key);
    }
}

shadow::Answer Shadows::list_shadows(std::string_view device) const {
    std::string json = R"({"shadows":[)";
    const char* comma = "";
    table_.scan_subject_rows(
        ShadowTable::Kind::kShadow, device, {}, [&](auto name, std::string_view bytes) {
            if (shadow::ShadowRow row; decode(bytes, row) && row.exists) {
                append_all(json, std::exchange(comma, ","), R"({"name":")", shadow::escaped(name),
                           R"(","version":)", row.version, "}");
            }
            return true;
        });
    return {200, json + "]}"};
}

shadow::SearchSlice Shadows::search(const shadow::Search& asked, RecordsFound devices) const {
    shadow::SearchSlice slice{{}, devices.more};
    std::size_t bytes = 0;
    for (Record& record : devices.records) {
        if (bytes >= shadow::kSliceBytesMax) {
            slice.more = true;
            break;
        }
        ShadowTable::StoredRow stored_row{
            ShadowTable::row_key(ShadowTable::Kind::kShadow, record.key, asked.name)};
        shadow::ShadowRow row;
        const bool exists =
            !asked.conditions.empty() && table_.load_row(stored_row, row) && row.exists;
        bytes += stored_row.bytes.size() * asked.conditions.size();
        shadow::ExaminedDevice& device = slice.devices.emplace_back();
        if (auto values =
                shadow::matched_values(exists ? row.state : std::string_view(), asked.conditions)) {
            device = {std::move(record), true, std::move(*values)};
        } else {
            device.record.key = std::move(record.key);
        }
    }
    return slice;
}

}  // namespace causeway::state
