#include "gateway/admin/alarms/forms.h"

#include <algorithm>
#include <tuple>

#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>

#include "core/base/one_line.h"
#include "core/message/body.h"
#include "gateway/http/json_body.h"

namespace causeway::alarms {
namespace {

using api::compact_json;
using api::Json;

Json row_of(const Alarm& alarm) {
    return Json::array({name_of(alarm.kind), alarm.node, alarm.subject,
                        static_cast<int>(alarm.severity), alarm.cause, alarm.raised_ms,
                        alarm.raised_number, alarm.cleared_ms, alarm.cleared_number});
}

// The row of a raised alarm leaves out what the reader can tell.
Json short_row_of(const Alarm& alarm, bool kind_repeats) {
    return Json::array({kind_repeats ? std::string_view() : name_of(alarm.kind), alarm.node,
                        alarm.subject, static_cast<int>(alarm.severity),
                        alarm.subject == kMore && alarm.cause == kCauseOfMore ? "" : alarm.cause,
                        alarm.raised_ms, alarm.raised_number});
}

// Effect: a row of short_row_of() becomes that of row_of(). `kind` is that of the row before.
void lengthen(Json& row, Json& kind) {
    constexpr std::size_t kShortRowItems = 7;
    if (!row.is_array() || row.size() != kShortRowItems) {
        return;
    }
    kind = row[0] == "" ? kind : row[0];
    row[0] = kind;
    if (row[2] == std::string(kMore) && row[4] == "") {
        row[4] = kCauseOfMore;
    }
    row.push_back(0);
    row.push_back(0);
}

std::optional<Alarm> alarm_of(const Json& row) {
    try {
        const auto text = [&row](std::size_t i) { return row.at(i).get<std::string>(); };
        const auto count = [&row](std::size_t i) { return row.at(i).get<std::uint64_t>(); };
        const std::optional<Kind> kind = kind_named(text(0));
        if (!kind || count(3) > static_cast<std::uint64_t>(Severity::kCritical)) {
            return std::nullopt;
        }
        const Finding finding{*kind, text(1), text(2), static_cast<Severity>(count(3)), text(4)};
        return Alarm{finding, count(5), count(6), count(7), count(8)};
    } catch (const Json::exception&) {
        return std::nullopt;
    }
}

std::vector<Alarm> alarms_in(const Json& object, const char* key) {
    std::vector<Alarm> alarms;
    Json kind;
    for (Json& row : object.value(key, Json())) {
        lengthen(row, kind);
        if (std::optional<Alarm> alarm = alarm_of(row)) {
            alarms.push_back(std::move(*alarm));
        }
    }
    return alarms;
}

// Returns false if a row cannot be read.
bool read_losses(const Json& rows, LossesBySet& losses) {
    try {
        for (const Json& row : rows) {
            const auto count = [&row](std::size_t i) { return row.at(i).get<std::uint64_t>(); };
            if (count(1) >= kLossCauses) {
                return false;
            }
            losses[count(0)].add(static_cast<Loss>(count(1)), row.at(2).get<std::string>(),
                                 count(3), count(4), count(5));
        }
        return true;
    } catch (const Json::exception&) {
        return false;
    }
}

Json shown(const Alarm& alarm, bool cleared) {
    Json json{{"id", alarm.id()},
              {"kind", name_of(alarm.kind)},
              {"node", alarm.node.empty() ? Json() : Json(alarm.node)},
              {"subject", alarm.subject},
              {"state", cleared ? "cleared" : "raised"},
              {"severity", name_of(alarm.severity)},
              {"cause", cleared ? past_cause_of(alarm) : alarm.cause},
              {"effect", effect_of(alarm.kind)},
              {"remedy", remedy_of(alarm)},
              {"raised_ms", alarm.raised_ms}};
    if (cleared) {
        json["cleared_ms"] = alarm.cleared_ms;
    }
    return json;
}

Json shown_as_clearing(const Alarm& alarm) {
    Json json = shown(alarm, false);
    json["clearing"] = true;
    json["cause"] = past_cause_of(alarm);
    json["effect"] = "The cause is gone. The alarm clears unless it comes back soon.";
    json["remedy"] = "Nothing is to be done now.";
    return json;
}

Json with_silence(Json json, const Alarm& alarm, const Silences& silences) {
    if (const Silence* silence = silence_of(silences, alarm)) {
        json["silence"] = api::parse_json(text_of(*silence));
    }
    return json;
}

std::string label_value(std::string_view text) {
    return absl::StrReplaceAll(one_line(text), {{"\\", "\\\\"}, {"\"", "\\\""}});
}

// The book has at most kOfOneKindMax alarms of a kind and one more, which bounds these series.
std::string series_of_alarms(const Book& book, const Silences& silences) {
    std::string text =
        "# HELP causeway_alarm_raised 1 for each alarm that is raised and not silenced. Take the "
        "maximum over the nodes. Labels: alarm, kind, subject, severity\n"
        "# TYPE causeway_alarm_raised gauge\n";
    std::size_t silenced = 0;
    for (const auto& [id, alarm] : book.raised) {
        if (silence_of(silences, alarm) != nullptr) {
            ++silenced;
            continue;
        }
        absl::StrAppend(&text, "causeway_alarm_raised{alarm=\"", label_value(id), "\",kind=\"",
                        std::string(name_of(alarm.kind)), "\",subject=\"",
                        label_value(alarm.subject), "\",severity=\"",
                        std::string(name_of(alarm.severity)), "\"} 1\n");
    }
    return absl::StrCat(text,
                        "# HELP causeway_alarms_silenced Alarms that are raised and silenced\n"
                        "# TYPE causeway_alarms_silenced gauge\ncauseway_alarms_silenced ",
                        silenced, "\n");
}

}  // namespace

std::string text_of(const Book& book) {
    Json json{{"number", book.number}, {"raised", Json::array()}, {"cleared", Json::array()}};
    std::optional<Kind> before;
    for (const auto& [id, alarm] : book.raised) {
        json["raised"].push_back(short_row_of(alarm, before == alarm.kind));
        before = alarm.kind;
    }
    std::size_t bytes = compact_json(json).size();
    for (const Alarm& alarm : book.cleared) {
        Json row = row_of(alarm);
        bytes += compact_json(row).size() + 1;
        if (bytes <= control::kAlarmBookBytesMax) {
            json["cleared"].push_back(std::move(row));
        }
    }
    return compact_json(json);
}

std::string text_of(const Sight& sight) {
    Json json{{"sets", sight.sets}, {"findings", Json::array()}};
    for (const Finding& finding : sight.findings) {
        json["findings"].push_back(row_of(Alarm{finding}));
    }
    for (const auto& [set, losses] : sight.losses) {
        for (const LossRow& row : losses.rows) {
            json["losses"].push_back(Json::array({set, static_cast<int>(row.cause), row.whose,
                                                  row.count, row.first_at, row.last_at}));
        }
    }
    return compact_json(json);
}

Book book_of(std::string_view text) {
    const Json json = api::parse_json(text);
    Book book;
    if (!json.is_object()) {
        return book;
    }
    book.number = api::number(json, "number", 0, UINT64_MAX, 0).value_or(0);
    for (const Alarm& alarm : alarms_in(json, "raised")) {
        if (alarm.severity != Severity::kNone) {
            book.raised.emplace(alarm.id(), alarm);
        }
    }
    book.cleared = alarms_in(json, "cleared");
    return book;
}

std::optional<Sight> sight_of(std::string_view text) {
    const Json json = api::parse_json(text);
    if (!json.is_object() || !json.contains("findings")) {
        return std::nullopt;
    }
    Sight sight;
    if (!read_losses(json.value("losses", Json()), sight.losses)) {
        return std::nullopt;
    }
    std::ranges::copy(alarms_in(json, "findings"), std::back_inserter(sight.findings));
    for (const Json& set : json.value("sets", Json())) {
        if (set.is_number_unsigned()) {
            sight.sets.push_back(set.get<std::uint64_t>());
        }
    }
    return sight;
}

std::string listing_of(const Book& book, const std::string& note, const Clearing& clearing,
                       const Silences& silences) {
    std::vector<const Alarm*> raised;
    raised.reserve(book.raised.size());
    for (const auto& [id, alarm] : book.raised) {
        raised.push_back(&alarm);
    }
    std::stable_sort(raised.begin(), raised.end(), [](const Alarm* a, const Alarm* b) {
        return std::tie(b->severity, a->raised_ms) < std::tie(a->severity, b->raised_ms);
    });
    Json json{{"alarms", Json::array()}, {"cleared", Json::array()}, {"replicated", note.empty()}};
    for (const Alarm* alarm : raised) {
        json["alarms"].push_back(with_silence(
            clearing.contains(alarm->id()) ? shown_as_clearing(*alarm) : shown(*alarm, false),
            *alarm, silences));
    }
    json["silences"] = Json::array();
    for (const auto& [id, silence] : silences) {
        json["silences"].push_back(api::parse_json(text_of(silence)));
    }
    for (const Alarm& alarm : book.cleared) {
        json["cleared"].push_back(shown(alarm, true));
    }
    if (!note.empty()) {
        json["note"] = note;
    }
    return compact_json(json);
}

std::string metrics_of(const Book& book, bool replicated, const Silences& silences) {
    std::string text = absl::StrCat(
        "# HELP causeway_alarms_replicated 0 if this node shows only the alarms that it sees "
        "itself\n"
        "# TYPE causeway_alarms_replicated gauge\ncauseway_alarms_replicated ",
        replicated ? 1 : 0,
        "\n# HELP causeway_alarms Alarms that are raised in the cluster and not silenced. Take the "
        "maximum over the nodes\n"
        "# TYPE causeway_alarms gauge\n");
    std::map<std::pair<Kind, Severity>, std::size_t> counts;
    for (const auto& [id, alarm] : book.raised) {
        counts[{alarm.kind, alarm.severity}] += silence_of(silences, alarm) == nullptr ? 1 : 0;
    }
    for (std::size_t i = 0; i < kKinds; ++i) {
        for (const Severity severity : {Severity::kWarning, Severity::kCritical}) {
            const auto kind = static_cast<Kind>(i);
            absl::StrAppend(&text, "causeway_alarms{kind=\"", std::string(name_of(kind)),
                            "\",severity=\"", std::string(name_of(severity)), "\"} ",
                            counts[{kind, severity}], "\n");
        }
    }
    return text + series_of_alarms(book, silences);
}

std::vector<node::AlarmAnnouncement> announcements_of(const Book& book, const Silences& silences) {
    std::vector<node::AlarmAnnouncement> all;
    const auto add = [&](const Alarm& alarm, bool cleared) {
        const Json json = with_silence(shown(alarm, cleared), alarm, silences);
        all.push_back({cleared ? alarm.cleared_number : alarm.raised_number, cleared,
                       "$SYS/alarms/" + alarm.id(), make_body({}, compact_json(json))});
    };
    for (const auto& [id, alarm] : book.raised) {
        add(alarm, false);
    }
    for (const Alarm& alarm : book.cleared) {
        add(alarm, false);
        add(alarm, true);
    }
    std::ranges::sort(all, {}, &node::AlarmAnnouncement::sequence_number);
    return all;
}

}  // namespace causeway::alarms
