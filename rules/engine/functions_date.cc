// Dates by a format: EMQX's (%Y-%m-%d) and AWS's (yyyy-MM-dd).
#include <string>
#include <utility>

#include "rules/engine/date_mistakes.h"
#include "rules/engine/date_text.h"
#include "rules/engine/functions.h"

namespace causeway::rules {
namespace {

constexpr std::int64_t kSecondsMin = -62'167'219'200;  // year 0
constexpr std::int64_t kSecondsMax = 253'402'300'799;  // the end of 9999
constexpr std::int64_t kNs = 1'000'000'000;
constexpr std::int64_t kOffsetMaxS = 24 * 3600;

// A text, or a number of seconds.
TimeZone want_zone(Machine& machine, const Value& value) {
    std::optional<TimeZone> zone;
    if (value.text_like()) {
        zone = TimeZone::of(value.text());
    } else if (value.is(Type::kInteger) && value.as_integer() > -kOffsetMaxS &&
               value.as_integer() < kOffsetMaxS) {
        zone = TimeZone{nullptr, value.as_integer()};
    }
    if (!zone) {
        machine.fail(FailReason::kType, std::string(unknown_zone_text()));
    }
    return zone.value_or(TimeZone{});
}

Value unusable_part(Machine& machine, const DateForm& form, std::string_view part) {
    return machine.fail(
        FailReason::kType,
        "'" + std::string(part.substr(0, 16)) +
            "' cannot be used in this date format; docs/reference/rule-functions.md lists "
            "what can, and " +
            (form.notation == DateNotation::kLetters ? "text goes in quotes"
                                                     : "%% is a percent sign"));
}

// Charges for the format. False: the machine has failed, perhaps for a mistake in it.
bool want_format(Machine& machine, const DateForm& form, DateUse use) {
    if (!machine.failed() && machine.charge(1 + form.pattern.size() / 8) &&
        !machine.program().date_formats.all_sound) {
        if (std::string mistake = date_mistake(form.pattern, form.notation, use);
            !mistake.empty()) {
            machine.fail(FailReason::kType, std::move(mistake));
        }
    }
    return !machine.failed();
}

Value text_of_time(Machine& machine, const DateForm& form, std::int64_t time,
                   std::int64_t per_second) {
    if (!want_format(machine, form, DateUse::kWriting)) {
        return {};
    }
    const std::int64_t seconds = time / per_second - (time % per_second < 0 ? 1 : 0);
    if (seconds < kSecondsMin + kOffsetMaxS || seconds > kSecondsMax - kOffsetMaxS) {
        return machine.fail(FailReason::kArithmetic, "the time is beyond the years 0 to 9999");
    }
    const std::int64_t ticks = (time % per_second + per_second) % per_second;
    std::string& out = machine.scratch();
    const std::string_view part = write_date(form, {seconds, ticks * (kNs / per_second)}, out);
    return part.empty() ? machine.new_string(out) : unusable_part(machine, form, part);
}

// A fault of the format is told before one of the text: check_constants() has no text.
Value time_of_text(Machine& machine, const DateForm& form, const Value& text,
                   std::int64_t per_second) {
    if (!want_format(machine, form, DateUse::kReading)) {
        return {};
    }
    ReadDate read;
    const std::string_view part = read_date(form, text.text_like() ? text.text() : "", read);
    if (!part.empty()) {
        return unusable_part(machine, form, part);
    }
    if (want_text(machine, text).data() == nullptr || !read.moment) {
        return machine.fail(FailReason::kType, read.disagreement.empty()
                                                   ? "the text is no date of this format"
                                                   : "the parts of the date disagree: " +
                                                         std::string(read.disagreement));
    }
    return in_ticks(machine, read.moment->seconds, read.moment->ns, per_second);
}

// format_date(unit, zone, format [, time])
Value format_date(Machine& machine, Args args) {
    const std::int64_t per_second = time_unit(machine, args[0]).value_or(1);
    const TimeZone zone = want_zone(machine, args[1]);
    const DateForm form{want_text(machine, args[2]), DateNotation::kPercent, zone};
    return args.size() == 4
               ? text_of_time(machine, form, want_integer(machine, args[3]).value_or(0), per_second)
               : text_of_time(machine, form, static_cast<std::int64_t>(machine.context().now_ms),
                              1000);
}

// date_to_unix_ts(unit, [zone,] format, text)
Value date_to_unix_ts(Machine& machine, Args args) {
    const std::int64_t per_second = time_unit(machine, args[0]).value_or(1);
    const TimeZone zone = args.size() == 4 ? want_zone(machine, args[1]) : TimeZone{};
    const DateForm form{want_text(machine, args[args.size() - 2]), DateNotation::kPercent, zone};
    return time_of_text(machine, form, args.back(), per_second);
}

// Of a named zone, that which it has now.
Value offset_seconds(Machine& machine, Args args) {
    const auto now = static_cast<std::int64_t>(machine.context().now_ms / 1000);
    return Value::integer(want_zone(machine, args[0]).offset_at(now).seconds);
}

// AWS: parse_time(format, milliseconds [, zone])
Value parse_time(Machine& machine, Args args) {
    const std::string_view pattern = want_text(machine, args[0]);
    const std::int64_t time = want_integer(machine, args[1]).value_or(0);
    const TimeZone zone = args.size() == 3 ? want_zone(machine, args[2]) : TimeZone{};
    return text_of_time(machine, {pattern, DateNotation::kLetters, zone}, time, 1000);
}

// AWS: time_to_epoch(text, format), in milliseconds.
Value time_to_epoch(Machine& machine, Args args) {
    return time_of_text(machine, {want_text(machine, args[1]), DateNotation::kLetters}, args[0],
                        1000);
}

constexpr FunctionSpec kDateFunctions[] = {
    {"format_date", format_date, 3, 4},
    {"date_to_unix_ts", date_to_unix_ts, 3, 4},
    {"timezone_to_offset_seconds", offset_seconds, 1, 1},
    {"parse_time", parse_time, 2, 3},
    {"time_to_epoch", time_to_epoch, 2, 2},
};

}  // namespace

std::span<const FunctionSpec> date_functions() { return kDateFunctions; }

}  // namespace causeway::rules
