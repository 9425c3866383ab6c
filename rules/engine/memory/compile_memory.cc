// The part of the compiler for GROUP BY, windows and the functions with memory.
#include <algorithm>
#include <array>
#include <bit>
#include <utility>

#include "core/base/encoding.h"
#include "core/base/hash.h"
#include "rules/engine/compiler.h"
#include "rules/engine/date_text.h"
#include "rules/engine/memory/durations.h"
#include "rules/engine/signatures.h"
#include "rules/sql/printer.h"

namespace causeway::rules {

struct KeptFunction {
    std::string_view name;
    std::string_view form;  // for messages
    keyed::StatefulFunction function;
    Reading reading;
    std::uint8_t args_min;
    std::uint8_t args_max;
};

namespace {

using Kept = keyed::StatefulFunction;

constexpr SetMs kLateDefaultMs = 60'000;
constexpr std::uint64_t kHopsMaxInWindow = 360;

constexpr std::array<KeptFunction, 16> kKeptFunctions = {{
    {"changed", "changed(x[, initial])", Kept::kChanged, Reading::kFlag, 1, 2},
    {"previous", "previous(x[, default])", Kept::kPrevious, Reading::kPrevious, 1, 2},
    {"counter", "counter([amount[, reset]])", Kept::kCounter, Reading::kCounter, 0, 2},
    {"held_for", "held_for(condition, '2m')", Kept::kHeldFor, Reading::kFlag, 2, 2},
    {"ended_after", "ended_after(condition, '2m')", Kept::kEndedAfter, Reading::kFlag, 2, 2},
    {"absent_for", "absent_for([x, ]'10m')", Kept::kAbsentFor, Reading::kFlag, 1, 2},
    {"back_after", "back_after([x, ]'10m')", Kept::kBackAfter, Reading::kFlag, 1, 2},
    {"count", "count(*) or count(x)", Kept::kCount, Reading::kCount, 0, 1},
    {"sum", "sum(x)", Kept::kNumericAggregates, Reading::kSum, 1, 1},
    {"avg", "avg(x)", Kept::kNumericAggregates, Reading::kAverage, 1, 1},
    {"min", "min(x)", Kept::kNumericAggregates, Reading::kMin, 1, 1},
    {"max", "max(x)", Kept::kNumericAggregates, Reading::kMax, 1, 1},
    {"first", "first(x)", Kept::kFirstAndLast, Reading::kFirst, 1, 1},
    {"last", "last(x)", Kept::kFirstAndLast, Reading::kLast, 1, 1},
    {"median", "median(x)", Kept::kPercentiles, Reading::kPercentile, 1, 1},
    {"percentile", "percentile(x, 95)", Kept::kPercentiles, Reading::kPercentile, 2, 2},
}};

bool is_window(const sql::Expr& expr) {
    const std::string name = lower_case(expr.text);
    return expr.kind == sql::ExprKind::kCall &&
           (name == "tumbling" || name == "hopping" || name == "sliding");
}

bool has_period(Kept function) {
    return function >= Kept::kHeldFor && function <= Kept::kBackAfter;
}

std::uint64_t with_number(std::uint64_t hash, std::uint64_t number) {
    std::string bytes;
    ByteWriter(bytes).u64(number);
    return hash64(bytes, hash);
}

// '+01:00' in milliseconds, modulo a day. Stored state is found by it, so '-00:00' stays a day.
std::optional<SetMs> zone_offset(std::string_view text) {
    const bool signed_time =
        text.size() == 6 && (text[0] == '+' || text[0] == '-') && text[3] == ':';
    const auto ms = signed_time ? parse_duration(std::string(text.substr(1, 2)) + "h" +
                                                 std::string(text.substr(4)) + "m")
                                : std::nullopt;
    if (!ms || *ms >= kDayMs) {
        return std::nullopt;
    }
    return text[0] == '+' ? *ms : kDayMs - *ms;
}

}  // namespace

SetMs Keeping::longest() const {
    SetMs longest =
        window.size + window.hop + 2 * window.allowed_lateness + (zone == nullptr ? 0 : kDayMs);
    for (const KeptCell& cell : cells) {
        longest = std::max(longest, cell.period.fixed + window.allowed_lateness);
    }
    return longest;
}

Keeping& Compiler::keeping(std::uint32_t offset) {
    constant_ = false;
    if (query_.loop) {
        fail(
            offset,
            "a rule with FOREACH has no memory; let it republish each element, and read those with "
            "a second rule");
    }
    return program_.keeping ? *program_.keeping : program_.keeping.emplace();
}

Compiled Compiler::input(sql::ExprId id, std::string_view where) {
    const std::string_view outer = std::exchange(input_of_, where);
    const Compiled compiled = expression(id);
    input_of_ = outer;
    return compiled;
}

// Stored state is found by it, so it must never change: test/rules/engine/memory_test.cc has some.
std::uint64_t Compiler::fingerprint(const sql::Expr& expr, std::size_t visible) {
    const auto item =
        expr.kind == sql::ExprKind::kPath ? aliased_item(expr, visible) : std::nullopt;
    std::span<const sql::Segment> path = expr.segments;
    std::uint64_t hash = 0;
    if (item) {
        // In their order, so that a chain of aliases does not recurse.
        for (std::size_t i = fingerprints_.size(); i <= *item; ++i) {
            fingerprints_.push_back(fingerprint(query_.nodes[query_.items[i].expr], i));
        }
        hash = fingerprints_[*item];
        path = path.subspan(query_.items[*item].alias.size() - 1);
    } else {
        hash = hash64(expr.kind == sql::ExprKind::kCall ? lower_case(expr.text) : expr.text);
        for (const std::uint64_t part :
             {std::uint64_t{static_cast<std::uint8_t>(expr.kind)},
              std::uint64_t{static_cast<std::uint8_t>(expr.operation)}, std::uint64_t{expr.negated},
              std::uint64_t{expr.boolean}, std::uint64_t{expr.has_operand},
              static_cast<std::uint64_t>(expr.integer),
              std::bit_cast<std::uint64_t>(expr.decimal)}) {
            hash = with_number(hash, part);
        }
    }
    for (const sql::Segment& step : path) {
        hash = with_number(hash64(step.name, hash), static_cast<std::uint8_t>(step.kind));
        hash = with_number(with_number(hash, step.first), step.last);
    }
    for (const std::string& key : expr.keys) {
        hash = hash64(key, hash);
    }
    for (const sql::ExprId arg : expr.args) {
        hash = with_number(hash, fingerprint(query_.nodes[arg], visible));
    }
    return hash;
}

SetMs Compiler::duration(sql::ExprId id, SetMs least) {
    const sql::Expr& expr = query_.nodes[id];
    const auto ms = expr.kind == sql::ExprKind::kString ? parse_duration(expr.text) : std::nullopt;
    if (!ms) {
        fail(expr.offset, "this must be " + std::string(kDurationsAre));
    } else if (*ms < least) {
        fail(expr.offset, "this time must be at least " + duration_text(least));
    }
    return std::max(ms.value_or(kDayMs), least);
}

Period Compiler::period(sql::ExprId id) {
    const sql::Expr& expr = query_.nodes[id];
    if (expr.kind <= sql::ExprKind::kString) {
        return {duration(id, kPeriodMinMs)};
    }
    keeping(expr.offset);
    return {0, input(id, "the time of a function with memory").node, fingerprint(expr, visible_)};
}

void Compiler::window_zone(const sql::Expr& expr) {
    Keeping& kept = keeping(expr.offset);
    const std::string_view text =
        expr.kind == sql::ExprKind::kString ? std::string_view{expr.text} : "";
    if (const auto offset = zone_offset(text)) {
        kept.window.offset = *offset;
    } else if (const auto zone = TimeZone::of(text); !zone) {
        fail(expr.offset, std::string(unknown_zone_text()));
    } else {
        kept.zone = zone->named;
        kept.window.offset =
            static_cast<SetMs>(zone->offset_s * 1000 + std::int64_t{kDayMs}) % kDayMs;
    }
}

void Compiler::window(const sql::Expr& call) {
    Keeping& kept = keeping(call.offset);
    const std::string name = lower_case(call.text);
    const std::size_t times = name == "hopping" ? 2 : 1;
    if (kept.window.size != 0) {
        fail(call.offset, "a rule has one window");
        return;
    }
    keyed::Window& window = kept.window;
    window.size = kDayMs;
    kept.cells.push_back({0, Kept::kCount, {}, {}, {}, "count(*)"});
    if (call.args.size() < times || call.args.size() > times + (name == "sliding" ? 0 : 1)) {
        fail(call.offset,
             "a window is tumbling('1h'[, zone]), hopping('1h', '10m'[, zone]) or sliding('5m')");
        return;
    }
    window.size = duration(call.args[0], kPeriodMinMs);
    window.hop = name == "sliding" ? 0 : duration(call.args[times - 1], kPeriodMinMs);
    if (query_.time_by) {
        window.allowed_lateness = query_.late ? duration(*query_.late, 0) : kLateDefaultMs;
    }
    if (call.args.size() > times) {
        window_zone(query_.nodes[call.args[times]]);
    }
    if (window.hop != 0 && window.size % window.hop != 0) {
        fail(call.offset, "the length of the window must be a multiple of its hop");
    } else if (window.hop != 0 &&
               (window.size + window.allowed_lateness) / window.hop > kHopsMaxInWindow) {
        fail(call.offset, "the window, with the time that a message may be LATE, holds more than " +
                              std::to_string(kHopsMaxInWindow) + " hops; take a longer hop");
    }
    window_seed_ = with_number(with_number(window.size, window.hop), window.offset);
    if (kept.zone != nullptr) {
        window_seed_ = hash64(kept.zone->name(), window_seed_);
    }
}

// Precondition: the functions with memory are compiled.
void Compiler::time_by() {
    const sql::Expr& expr = query_.nodes[query_.time_by.value_or(0)];
    if (!program_.keeping || program_.keeping->cells.empty() ||
        (has_window() && program_.keeping->window.hop == 0)) {
        fail(expr.offset,
             "TIME BY needs a tumbling or hopping window in GROUP BY, or a function such as "
             "held_for()");
        return;
    }
    Keeping& kept = *program_.keeping;
    kept.time = input(query_.id_of(expr), "TIME BY").node;
    if (!has_window()) {
        kept.window.allowed_lateness = query_.late ? duration(*query_.late, 0) : 0;
    }
}

void Compiler::before_items() {
    for (const sql::ExprId part : query_.group_by) {
        if (is_window(query_.nodes[part])) {
            window(query_.nodes[part]);
        }
    }
    if (query_.time_by) {
        window_seed_ = with_number(window_seed_,
                                   fingerprint(query_.nodes[*query_.time_by], query_.items.size()));
    }
    if (has_window()) {
        program_.keeping->cells[0].id = window_seed_;
    }
    const auto condition = has_window() ? query_.having : query_.where;
    if (condition) {
        const sql::Expr& whole = query_.nodes[*condition];
        for (const sql::ExprId part : whole.kind == sql::ExprKind::kAnd
                                          ? std::span(whole.args)
                                          : std::span(&*condition, 1)) {
            conjuncts_.push_back(&query_.nodes[part]);
        }
    }
}

void Compiler::after_where() {
    const auto offset_of = [this](sql::ExprId id) { return query_.nodes[id].offset; };
    if (query_.having && has_window()) {
        program_.keeping->having = expression(*query_.having).node;
    } else if (query_.having) {
        fail(offset_of(*query_.having), "HAVING needs a window in GROUP BY; without one use WHERE");
    }
    if (query_.time_by) {
        time_by();
    }
    if (query_.distinct_by) {
        const std::uint32_t node = input(*query_.distinct_by, "DISTINCT BY").node;
        keeping(offset_of(*query_.distinct_by)).distinct = node;
    }
    if (!program_.keeping && !query_.group_by.empty() && !error_) {
        fail(offset_of(query_.group_by[0]),
             "GROUP BY needs a window, such as tumbling('1h'), or a function with memory");
    }
    if (program_.keeping) {
        key();
        program_.keeping->uses_chance = uses_chance_;
        program_.keeping->needs_payload = reads_payload_ || query_.star;
    }
}

void Compiler::key() {
    Keeping& kept = *program_.keeping;
    const auto add_part = [&](const sql::Expr& expr, std::size_t visible, std::uint32_t index) {
        kept.key.push_back(index);
        kept.grouping = with_number(kept.grouping, fingerprint(expr, visible));
        if (error_) {
            return;
        }
        const Node& written = program_.nodes[index];
        const Node& node =
            written.op == Op::kSlot ? program_.nodes[program_.slots[written.first]] : written;
        kept.key_is_of_one_client |=
            node.op == Op::kField && node.path_count == 0 &&
            (node.field == Field::kTopic || node.field == Field::kClientid ||
             node.field == Field::kDevice);
    };
    if (query_.group_by.empty()) {
        sql::Expr usual;
        usual.kind = sql::ExprKind::kPath;
        usual.text = kept.key_text = reads_events() ? "clientid" : "topic";
        add_part(usual, 0, field(*find_field(usual.text), 0, {}).node);
    }
    for (const sql::ExprId part : query_.group_by) {
        if (!is_window(query_.nodes[part])) {
            add_part(query_.nodes[part], query_.items.size(), input(part, "GROUP BY").node);
            kept.key_text.append(kept.key_text.empty() ? "" : ", ")
                .append(sql::print(query_, part));
        }
    }
}

Compiled Compiler::kept_node(const KeptCall& call, std::uint32_t offset,
                             std::optional<sql::ExprId> operand) {
    Node node;
    node.op = Op::kKept;
    node.offset = offset;
    const Compiled otherwise = operand ? expression(*operand) : Compiled{};
    std::vector<KeptCall>& calls = keeping(offset).calls;
    node.extra = static_cast<std::uint32_t>(calls.size());
    calls.push_back(call);
    ++memory_reads_;
    return add(node, std::vector<std::uint32_t>(operand ? 1 : 0, otherwise.node),
               otherwise.depth + 1);
}

std::optional<Compiled> Compiler::window_bound(const sql::Expr& expr) {
    if (!has_window() || !input_of_.empty() || !expr.segments.empty() ||
        (expr.text != "window_start" && expr.text != "window_end")) {
        return std::nullopt;
    }
    return kept_node({expr.text == "window_end" ? Reading::kWindowEnd : Reading::kWindowStart},
                     expr.offset, std::nullopt);
}

Compiled Compiler::once_per(const sql::Expr& call) {
    if (call.args.size() != 1) {
        return fail(call.offset, "this is written once_per('10m')");
    }
    if (std::find(conjuncts_.begin(), conjuncts_.end(), &call) == conjuncts_.end() ||
        keeping(call.offset).once_per.given()) {
        return fail(call.offset, std::string("once_per() stands once in ") +
                                     (has_window() ? "HAVING" : "WHERE") +
                                     ", alone or joined to the whole rest by AND");
    }
    program_.keeping->once_per = period(call.args[0]);
    // Unlike other inputs, it is evaluated when the rule goes on.
    reads_payload_ = reads_payload_ || program_.keeping->once_per.node;
    return constant(Value::boolean(true), call.offset);
}

std::uint32_t Compiler::cell(const sql::Expr& call, const KeptFunction& spec) {
    KeptCell cell{0, spec.function, {}, {}, {}, sql::print(query_, query_.id_of(call))};
    std::size_t values = call.args.size();
    if (has_period(spec.function)) {
        cell.period = period(call.args[--values]);
    }
    cell.id = with_number(window_seed_, static_cast<std::uint8_t>(spec.function));
    if (values != 0) {
        cell.value = input(call.args[0], "another function with memory").node;
        cell.id = with_number(cell.id, fingerprint(query_.nodes[call.args[0]], visible_));
    }
    if (values == 2 && (spec.function == Kept::kChanged || spec.function == Kept::kCounter)) {
        cell.second = input(call.args[1], "another function with memory").node;
        cell.id = with_number(cell.id, fingerprint(query_.nodes[call.args[1]], visible_));
    }
    // The time is no part of the id, so that it can be changed. It only tells twins apart.
    std::vector<KeptCell>& cells = keeping(call.offset).cells;
    for (std::uint32_t i = 0; i < cells.size(); ++i) {
        if (cells[i].id == cell.id && cells[i].period.fixed == cell.period.fixed &&
            cells[i].period.fingerprint == cell.period.fingerprint) {
            return i;
        }
        cell.id += cells[i].id == cell.id ? 1 : 0;
    }
    if (cells.size() == keyed::kStatefulFunctionsPerRuleMax) {
        fail(call.offset, "a rule remembers at most " +
                              std::to_string(keyed::kStatefulFunctionsPerRuleMax) + " things");
        return 0;
    }
    cells.push_back(std::move(cell));
    return static_cast<std::uint32_t>(cells.size() - 1);
}

Compiled Compiler::kept_call(const sql::Expr& call, const KeptFunction& spec) {
    const std::string name = std::string(spec.name) + "()";
    const bool of_window = spec.function >= Kept::kCount;
    if (of_window && !has_window()) {
        return fail(call.offset,
                    name +
                        " needs a window, as in GROUP BY topic, tumbling('1h'); for an "
                        "array there are length(), array_sum(), array_avg() and others");
    }
    if (!of_window && has_window()) {
        return fail(call.offset,
                    name +
                        " cannot stand in a rule with a window; republish the window's "
                        "result, and read it with a second rule");
    }
    if (!input_of_.empty() || !elements_.empty()) {
        return fail(call.offset, name + " cannot stand in " +
                                     std::string(input_of_.empty() ? "FOREACH" : input_of_));
    }
    if (call.args.size() < spec.args_min || call.args.size() > spec.args_max) {
        return fail(call.offset, "this is written " + std::string(spec.form));
    }
    KeptCall kept{spec.reading, of_window && call.args.empty() ? 0 : cell(call, spec), 0.5};
    if (spec.name == "percentile") {
        const sql::Expr& rank = query_.nodes[call.args[1]];
        const bool whole = rank.kind == sql::ExprKind::kInteger;
        kept.fraction = (whole ? static_cast<double>(rank.integer) : rank.decimal) / 100;
        if ((!whole && rank.kind != sql::ExprKind::kDecimal) || kept.fraction < 0 ||
            kept.fraction > 1) {
            return fail(rank.offset, "the percentile is a number from 0 to 100");
        }
    }
    const bool has_default = spec.function == Kept::kPrevious && call.args.size() == 2;
    return kept_node(kept, call.offset, has_default ? std::optional(call.args[1]) : std::nullopt);
}

std::optional<Compiled> Compiler::call_with_memory(const sql::Expr& call) {
    const std::string name = lower_case(call.text);
    if (name == "once_per") {
        return once_per(call);
    }
    if (is_window(call)) {
        return fail(call.offset, "a window stands by itself in GROUP BY");
    }
    const auto* spec = std::find_if(kKeptFunctions.begin(), kKeptFunctions.end(),
                                    [&](const KeptFunction& one) { return one.name == name; });
    // first() and last() are also functions of arrays.
    if (spec == kKeptFunctions.end() ||
        (spec->function == Kept::kFirstAndLast &&
         (!has_window() || !input_of_.empty() || !elements_.empty()))) {
        return std::nullopt;
    }
    return kept_call(call, *spec);
}

}  // namespace causeway::rules
