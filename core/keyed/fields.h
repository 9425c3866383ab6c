// The descriptions (core/base/flat.h) of what rules keep by key: docs/formats/rule-state.md. For
// the codecs and test/formats only.
#pragma once

#include "core/base/flat.h"
#include "core/keyed/model.h"

namespace causeway::keyed {

// The bound on times, low enough that their sums and products cannot overflow.
inline constexpr SetMs kTimeMax = SetMs{1} << 56U;

void time_field(auto& a, const char* name, auto& value) {
    a.varint(name, value);
    a.check("< 2⁵⁶", value < kTimeMax);
}

void function_field(auto& a, auto& function) {
    a.fixed("function", function);
    a.check("1 to 12",
            function >= StatefulFunction::kChanged && function <= StatefulFunction::kCatalog);
}

void fields(auto& a, flat::Is<PercentileBucket> auto& v) {
    a.varint("place", v.sort_key);
    a.varint("count", v.count);
}

void fields(auto& a, flat::Is<ValueSummary> auto& v) {
    bool has_values = !v.last.empty();
    bool has_buckets = !v.buckets.empty();
    a.packed(flat::bits<0x01>("has numbers", v.has_numbers),
             flat::bits<0x02>("sum is a decimal", v.sum.is_decimal),
             flat::bits<0x04>("least is", v.min.is_decimal),
             flat::bits<0x08>("greatest is", v.max.is_decimal),
             flat::bits<0x10>("has values", has_values),
             flat::bits<0x20>("has buckets", has_buckets));
    a.varint("count", v.count);
    a.when("has numbers", v.has_numbers, [&] {
        a.varint("sum", v.sum.value_bits);
        a.varint("least", v.min.value_bits);
        a.varint("greatest", v.max.value_bits);
    });
    a.when("has values", has_values, [&] {
        a.string("first", v.first);
        a.varint("first at", v.first_at);
        a.string("last", v.last);
        a.varint("last at", v.last_at);
    });
    a.when("has buckets", has_buckets, [&] {
        a.fixed("shift", v.bucket_low_bits_dropped);
        a.check("< 64", v.bucket_low_bits_dropped < 64);
        a.list("buckets", v.buckets, kPercentileBucketsMax);
    });
}

void fields(auto& a, flat::Is<RuleStateName> auto& v) {
    a.string("rule", v.rule);
    a.fixed("grouping", v.key_expression_hash);
}

void fields(auto& a, flat::Is<TimeZoneShift> auto& v) {
    time_field(a, "from", v.from);
    time_field(a, "offset", v.offset);
}

void fields(auto& a, flat::Is<Window> auto& v) {
    time_field(a, "size (0: none)", v.size);
    a.when("there is one", v.size != 0, [&] {
        time_field(a, "hop (0: it slides)", v.hop);
        a.check("at most 1,024 in the size",
                v.hop == 0 || (v.hop <= v.size && v.size / v.hop <= 1'024));
        time_field(a, "offset", v.offset);
        time_field(a, "late", v.allowed_lateness);
    });
}

void fields(auto& a, flat::Is<SavedMessage> auto& v) {
    a.string("topic", v.topic);
    a.string("client id", v.client_id);
    a.string("kept message", v.encoded_for_rules);
}

void fields(auto& a, flat::Is<FunctionArguments> auto& v) {
    a.fixed("cell", v.function_id);
    function_field(a, v.function);
    time_field(a, "period", v.period);
    a.packed(flat::bits<0x01>("given", v.has_argument), flat::bits<0x02>("flag", v.condition),
             flat::bits<0x04>("number is a decimal", v.number.is_decimal));
    a.varint("number", v.number.value_bits);
    a.string("value", v.value);
}

void fields(auto& a, flat::Is<FunctionResult> auto& v) {
    a.fixed("cell", v.function_id);
    a.boolean("flag", v.boolean_value);
    fields(a, v.summary);
}

void fields(auto& a, flat::Is<DeferredRun> auto& v) {
    bool has_start = v.window_start.has_value();
    bool has_payload = v.payload.has_value();
    a.constant("mark", kDeferredRunFirstByte);
    fields(a, v.name);
    a.string("key", v.key);
    a.packed(flat::bits<0x03>("occasion (0 late, 1 message, 2 timer, 3 no room)", v.trigger),
             flat::bits<0x04>("let through", v.passed_once_per_or_window),
             flat::bits<0x08>("has start", has_start),
             flat::bits<0x10>("has all cells, from level 22", v.covers_all_rule_functions),
             flat::bits<0x20>("has payload, from level 22", has_payload));
    time_field(a, "at", v.at);
    a.varint("cell of the timer, or own time", v.timer_function_or_event_time);
    time_field(a, "end of the window", v.window_end);
    a.list("results", v.results, kStatefulFunctionsPerRuleMax);
    fields(a, v.message);
    a.optional("has start", has_start, v.window_start);
    a.optional("has payload", has_payload, v.payload);
}

void fields(auto& a, flat::Is<Observation> auto& v) {
    bool has_identity = v.deduplication_id.has_value();
    bool has_time = v.event_time.has_value();
    bool waits = v.run_awaiting_once_per.has_value();
    bool has_shifts = !v.window.shifts.empty();
    bool has_payload = v.payload.has_value();
    fields(a, v.name);
    a.string("key", v.key);
    a.check("≤ 256 bytes", v.key.size() <= kKeyBytesMax);
    a.varint("keys max", v.budget.keys_max);
    a.varint("bytes max", v.budget.bytes_max);
    time_field(a, "expire", v.budget.key_expiry_ms);
    time_field(a, "at", v.at);
    a.packed(flat::bits<0x01>("always", v.runs_rule_for_every_message),
             flat::bits<0x02>("has identity", has_identity),
             flat::bits<0x04>("has own time", has_time), flat::bits<0x08>("waits", waits),
             flat::bits<0x10>("recalls late", v.runs_rule_if_late),
             flat::bits<0x20>("has shifts", has_shifts),
             flat::bits<0x40>("cuts windows, from level 22", v.rule_edit_closes_windows),
             flat::bits<0x80>("has payload, from level 22", has_payload));
    a.optional("has identity", has_identity, v.deduplication_id);
    a.optional("has own time", has_time, v.event_time);
    fields(a, v.window);
    a.list("inputs", v.inputs, kStatefulFunctionsPerRuleMax);
    fields(a, v.message);
    time_field(a, "once per", v.once_per_period);
    a.optional("waits", waits, v.run_awaiting_once_per);
    a.when("has shifts", has_shifts, [&] { a.list("shifts", v.window.shifts, kZoneShiftsMax); });
    a.when("has own time and no window", has_time && v.window.size == 0,
           [&] { time_field(a, "late", v.window.allowed_lateness); });
    a.optional("has payload", has_payload, v.payload);
    a.trailing("a device has sent the birth, from level 17", !v.device_key.empty(),
               [&] { a.string("key of the device", v.device_key); });
}

void fields(auto& a, flat::Is<Pane> auto& v) {
    a.varint("end", v.end);
    fields(a, v.summary);
}

void fields(auto& a, flat::Is<FunctionState> auto& v) {
    bool has_since = v.condition_or_silence_since.has_value();
    a.fixed("id", v.id);
    function_field(a, v.function);
    a.varint("period", v.period);
    a.packed(flat::bits<0x01>("has since", has_since), flat::bits<0x02>("fired", v.has_fired));
    a.optional("has since", has_since, v.condition_or_silence_since);
    fields(a, v.kept_value);
    a.list("panes", v.panes, flat::kAnyCount);
}

void fields(auto& a, flat::Is<KeyState> auto& v) {
    a.varint("last message at", v.last_message_at);
    a.varint("expire", v.key_expiry_ms);
    a.list("cells", v.functions, kStatefulFunctionsPerRuleMax);
    a.list("recent identities", v.recent_ids_for_deduplication, kRecentMessageIdsMax);
    fields(a, v.window);
    a.varint("open from", v.first_open_window_end);
    fields(a, v.message);
    a.varint("once per", v.once_per_period);
    a.varint("let through at", v.once_per_passed_at);
    bool has_shifts = !v.window.shifts.empty();
    bool has_time = v.event_time.has_value();
    bool is_cut = v.rule_edited_at != 0;
    const bool any = v.once_per_kept_until != 0 || v.from_event || has_shifts || has_time ||
                     v.covers_all_rule_functions || is_cut;
    a.trailing("one is not 0", any, [&] {
        a.varint("once per is kept until", v.once_per_kept_until);
        a.packed(flat::bits<0x01>("an event has led to the message", v.from_event),
                 flat::bits<0x02>("has shifts", has_shifts),
                 flat::bits<0x04>("has own time", has_time),
                 flat::bits<0x08>("has all cells, from level 22", v.covers_all_rule_functions),
                 flat::bits<0x10>("is cut, from level 22", is_cut));
        a.when("has shifts", has_shifts,
               [&] { a.list("shifts", v.window.shifts, kZoneShiftsMax); });
        a.optional("has own time", has_time, v.event_time);
        a.when("has own time", has_time, [&] { a.varint("late", v.window.allowed_lateness); });
        a.when("is cut", is_cut, [&] { a.varint("cut at", v.rule_edited_at); });
    });
}

void fields(auto& a, flat::Is<RuleStateTotals> auto& v) {
    a.varint("keys", v.keys);
    a.varint("bytes", v.bytes);
    a.varint("timers", v.fired_timers);
    a.varint("held back", v.suppressed_by_once_per);
    a.varint("late", v.late_messages);
    a.varint("repeated", v.duplicate_messages);
    a.varint("refused", v.refused_messages);
    a.varint("expired", v.expired_keys);
    a.varint("dropped", v.dropped_runs);
}

void fields(auto& a, flat::Is<RuleStateQuery> auto& v) {
    bool has_after = v.after_key.has_value();
    fields(a, v.name);
    a.string("prefix", v.key_prefix);
    a.boolean("has after", has_after);
    a.optional("has after", has_after, v.after_key);
    a.varint("max", v.keys_max);
}

void fields(auto& a, flat::Is<RuleStateView::RuleTotals> auto& v) {
    fields(a, v.name);
    fields(a, v.totals);
}

void fields(auto& a, flat::Is<RuleStateView::Key> auto& v) {
    a.string("key", v.key);
    a.string("row", v.encoded_state);
}

void fields(auto& a, flat::Is<RuleStateView> auto& v) {
    a.list("rules", v.rule_totals, flat::kAnyCount);
    a.list("keys", v.keys, flat::kAnyCount);
    a.boolean("more", v.has_more_keys);
}

}  // namespace causeway::keyed
