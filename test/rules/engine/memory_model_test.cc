// Rules with memory against a plain model: it keeps every message of a key, and works each output
// out of that list by the words of docs/rules/rules.md. It has no cells, panes or timers.
#include <algorithm>
#include <functional>
#include <map>
#include <numeric>

#include <absl/strings/str_cat.h>

#include "rules/engine/memory/rehearsal.h"
#include "rules/engine/value.h"
#include "test/rules/engine/fixture.h"

namespace causeway::rules {
namespace {

struct Sent {
    std::int64_t at = 0;
    std::int64_t own = 0;  // its own time
    int id = 0;
    std::optional<int> v;
};
using History = std::vector<Sent>;
using Fired = std::vector<std::pair<std::int64_t, std::string>>;  // when, and the output

constexpr std::int64_t kNever = std::int64_t{1} << 50;

History with_value(History all) {
    std::erase_if(all, [](const Sent& one) { return !one.v; });
    return all;
}

Fired model_changed(const History& all) {
    Fired fired;
    const History some = with_value(all);
    for (std::size_t i = 0; i < some.size(); ++i) {
        if (i == 0 || some[i].v != some[i - 1].v) {
            fired.emplace_back(some[i].at, std::to_string(i == 0 ? -1 : *some[i - 1].v));
        }
    }
    return fired;
}

Fired model_in_a_row(const History& all) {
    Fired fired;
    for (auto one = all.begin(); one != all.end(); ++one) {
        const auto from = std::make_reverse_iterator(one + 1);
        const auto reset =
            std::find_if(from, all.rend(), [](const Sent& s) { return s.v && *s.v <= 1; });
        fired.emplace_back(one->at, std::to_string(std::count_if(from, reset, [](const Sent& s) {
                               return s.v.has_value();
                           })));
    }
    return fired;
}

Fired model_held(const History& all) {
    Fired fired;
    const History some = with_value(all);
    for (auto one = some.begin(); one != some.end(); ++one) {
        if (*one->v <= 1 || (one != some.begin() && *(one - 1)->v > 1)) {
            continue;
        }
        const auto end = std::find_if(one, some.end(), [](const Sent& s) { return *s.v <= 1; });
        if ((end == some.end() ? kNever : end->at) >= one->at + 700) {
            fired.emplace_back(one->at + 700, "false");
            if (end != some.end()) {
                fired.emplace_back(end->at, "true");
            }
        }
    }
    return fired;
}

Fired model_absent(const History& all) {
    Fired fired;
    for (std::size_t i = 0; i < all.size(); ++i) {
        const std::int64_t next = i + 1 == all.size() ? kNever : all[i + 1].at;
        if (next - all[i].at >= 400) {
            fired.emplace_back(all[i].at + 400, "false");
            if (next != kNever) {
                fired.emplace_back(next, "true");
            }
        }
    }
    return fired;
}

Fired model_once_per(const History& all) {
    Fired fired;
    for (const auto& one : model_changed(all)) {
        if (fired.empty() || one.first - fired.back().first >= 500) {
            fired.push_back(one);
        }
    }
    return fired;
}

History without_repeated(const History& all) {
    History taken;
    for (const Sent& one : all) {
        const auto from = taken.end() - std::min<std::ptrdiff_t>(32, std::ssize(taken));
        if (std::none_of(from, taken.end(), [&](const Sent& s) { return s.id == one.id; })) {
            taken.push_back(one);
        }
    }
    return taken;
}

Fired model_distinct(const History& all) {
    Fired fired;
    for (const Sent& one : without_repeated(all)) {
        fired.emplace_back(one.at, std::to_string(one.id));
    }
    return fired;
}

// As kAggregates. `in` is in the order of the time that the window goes by.
std::string aggregates(const History& in) {
    std::vector<int> values;
    for (const Sent& one : with_value(in)) {
        values.push_back(*one.v);
    }
    std::string text = absl::StrCat("[", in.size(), ",", values.size());
    if (!values.empty()) {
        absl::StrAppend(&text, ",", values.front(), ",", values.back());
        std::sort(values.begin(), values.end());
        absl::StrAppend(&text, ",", std::accumulate(values.begin(), values.end(), 0), ",",
                        values.front(), ",", values.back(), ",",
                        values[(values.size() - 1) / 2] + values[values.size() / 2]);
    }
    return text + "]";
}
constexpr const char* kAggregates =
    "[count(*), count(payload.v), first(payload.v), last(payload.v), sum(payload.v), "
    "min(payload.v), "
    "max(payload.v), int(2 * median(payload.v))]";

Fired model_sliding(const History& all) {
    Fired fired;
    for (auto one = all.begin(); one != all.end(); ++one) {
        History in(all.begin(), one + 1);
        std::erase_if(in, [&](const Sent& s) { return s.at <= one->at - 900; });
        fired.emplace_back(one->at, aggregates(in));
    }
    return fired;
}

// `late` below 0: by the time of arrival.
Fired model_windows(const History& all, std::int64_t size, std::int64_t hop, std::int64_t late) {
    Fired fired;
    const auto time = [&](const Sent& one) { return late < 0 ? one.at : one.own; };
    const std::int64_t open = std::max<std::int64_t>(late, 0);
    for (std::int64_t end = hop; !all.empty() && end < all.back().at + 3 * size; end += hop) {
        History in;
        std::copy_if(all.begin(), all.end(), std::back_inserter(in), [&](const Sent& one) {
            return time(one) >= end - size && time(one) < end && one.at < end + open &&
                   time(one) <= one.at + std::max(open, hop);
        });
        std::stable_sort(in.begin(), in.end(), [&](auto& a, auto& b) { return time(a) < time(b); });
        if (!in.empty()) {
            fired.emplace_back(end + open, aggregates(in));
        }
    }
    return fired;
}

struct Modelled {
    std::string value;
    std::string rest;
    std::function<Fired(const History&)> model;
};

std::vector<Modelled> modelled_rules() {
    return {{"previous(payload.v, -1)", "WHERE changed(payload.v)", model_changed},
            {"previous(payload.v, -1)", "WHERE once_per('500ms') AND changed(payload.v)",
             model_once_per},
            {"counter(payload.v > 1, payload.v <= 1)", "", model_in_a_row},
            {"ended_after(payload.v > 1, '700ms')", "WHERE held_for(payload.v > 1, '700ms') OR x",
             model_held},
            {"back_after('400ms')", "WHERE absent_for('400ms') OR x", model_absent},
            {"payload.id", "DISTINCT BY payload.id", model_distinct},
            {kAggregates, "GROUP BY topic, sliding('900ms')", model_sliding},
            {kAggregates, "GROUP BY topic, tumbling('1s')",
             [](const History& all) { return model_windows(all, 1'000, 1'000, -1); }},
            {kAggregates, "GROUP BY topic, hopping('1500ms', '500ms')",
             [](const History& all) { return model_windows(all, 1'500, 500, -1); }},
            {kAggregates, "GROUP BY topic, hopping('1s', '500ms') TIME BY payload.own LATE '300ms'",
             [](const History& all) { return model_windows(all, 1'000, 500, 300); }}};
}

std::string modelled_file(const std::vector<Modelled>& rules) {
    std::string file;
    for (std::size_t i = 0; i < rules.size(); ++i) {
        const std::string sql = "SELECT " + rules[i].value +
                                " AS x, now_timestamp('millisecond') AS at FROM '#' " +
                                rules[i].rest;
        absl::StrAppend(
            &file, i == 0 ? "[" : ",", R"({"id": "r)", i, R"(", "sql": )", json_string(sql),
            R"(, "actions": [{"queue": {"name": "q", "key": "${$.topic}", "body": "${at} ${x}"}}]})");
    }
    return file + "]";
}

// The last rule's first window of a message was closed, or the message lay ahead.
std::ptrdiff_t late_count(const std::map<std::string, History>& histories) {
    std::ptrdiff_t late = 0;
    for (const auto& [topic, history] : histories) {
        late += std::ranges::count_if(history, [](const Sent& one) {
            return one.at >= one.own / 500 * 500 + 500 + 300 || one.own > one.at + 500;
        });
    }
    return late;
}

void maybe_add_value(Random& random, Sent& one, std::string& payload) {
    if (random.chance(5, 6)) {
        absl::StrAppend(&payload, R"(,"v":)", one.v.emplace(static_cast<int>(random.below(8))));
    }
}

TEST(MemoryModel, RulesGiveWhatAPlainModelDoes) {
    const std::vector<Modelled> rules = modelled_rules();
    const auto set = compile_or_fail(modelled_file(rules));
    Rehearsal rehearsal(*set);
    for (std::uint64_t seed = 1; seed <= 12; ++seed) {
        Random random(seed);
        rehearsal.forget();
        std::map<std::string, History> histories;
        std::map<std::pair<std::size_t, std::string>, Fired> made;
        std::map<std::size_t, std::ptrdiff_t> told_late;
        const auto note = [&](const Evaluation& evaluation) {
            for (const Failure& failure : evaluation.failures) {
                EXPECT_EQ(failure.reason, FailReason::kLate) << failure.error;
                ++told_late[failure.rule];
            }
            for (const Output& output : evaluation.outputs) {
                made[{output.rule, output.key}].emplace_back(
                    std::stoll(output.body), output.body.substr(output.body.find(' ') + 1));
            }
        };
        const auto pass_time = [&](std::int64_t until) {
            while (const Evaluation* timer = rehearsal.next_timer(until, {.random = random})) {
                note(*timer);
            }
        };
        // On a grid of 50 ms, so that messages often meet timers and the ends of windows exactly.
        const auto ticks = [&](std::uint64_t most) {
            return static_cast<std::int64_t>(50 * random.below(most));
        };
        std::int64_t now = 5'000;
        for (int i = 0; i < 150; ++i) {
            now += ticks(random.chance(1, 15) ? 60 : 5);
            Sent one{now, now + 700 - ticks(50), static_cast<int>(random.below(60)), {}};
            std::string payload = absl::StrCat(R"({"own":)", one.own, R"(,"id":)", one.id);
            maybe_add_value(random, one, payload);
            const std::string topic = random.chance(1, 2) ? "a" : "b";
            histories[topic].push_back(one);
            MessageView message = message_on(topic, payload.append("}"));
            message.timestamp_ms = now;
            pass_time(now);
            note(rehearsal.run(message, {.random = random}));
        }
        pass_time(now + 60'000);
        const std::map<std::size_t, std::ptrdiff_t> late{{rules.size() - 1, late_count(histories)}};
        EXPECT_EQ(told_late, late) << "seed " << seed;
        for (std::size_t rule = 0; rule < rules.size(); ++rule) {
            for (const auto& [topic, history] : histories) {
                const Fired wanted = rules[rule].model(history);
                EXPECT_FALSE(wanted.empty());
                ASSERT_EQ((made[{rule, topic}]), wanted)
                    << "seed " << seed << ", " << rules[rule].rest;
            }
        }
    }
}

}  // namespace
}  // namespace causeway::rules
