// The compiler behind compile_query(). Internal to rules/engine: nodes and the output's layout are
// in compile.cc, names and calls in compile_names.cc, and what has memory in
// memory/compile_memory.cc. It goes on after a mistake, to tell of all.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/message/event.h"
#include "rules/engine/program.h"

namespace causeway::rules {

struct Compiled {
    std::uint32_t node = 0;
    std::uint32_t depth = 1;  // of evaluation, aliases followed
};

struct KeptFunction;

// Large because it has a method for each construct of the language. They call each other as the
// tree nests, and build one Program.
class Compiler {
public:
    Compiler(const sql::Query& query, std::uint8_t sql_version,
             std::shared_ptr<const Definitions> definitions)
        : query_(query) {
        program_.sql_version = sql_version;
        program_.definitions = std::move(definitions);
    }

    tl::expected<Program, CompileError> run();

private:
    Compiled fail(std::uint32_t offset, std::string message);

    // --- the output
    void items();
    std::vector<std::string> item_name(const sql::Item& item);
    void lay_out(const std::vector<std::string>& name, std::uint32_t slot, std::uint32_t offset);
    std::uint32_t output_child(std::uint32_t parent, const std::string& name);

    // --- nodes
    Compiled expression(sql::ExprId id) { return noted(id, expression(query_.nodes[id])); }
    // What is inside a FOREACH in parentheses has no single value to explain.
    Compiled noted(sql::ExprId id, Compiled compiled) {
        program_.node_of[id] = elements_.empty() ? compiled.node : kNoNode;
        return compiled;
    }
    Compiled expression(const sql::Expr& expr);
    Compiled element(std::uint32_t offset, std::span<const sql::Segment> path);
    Compiled constant(Value value, std::uint32_t offset);
    // A copy of the text that lives as long as the program.
    std::string_view keep(const std::string& text) {
        program_.texts.push_back(std::make_unique<const std::string>(text));
        return *program_.texts.back();
    }
    Compiled text_constant(const std::string& text, std::uint32_t offset);
    Compiled compound(const sql::Expr& expr, Node node);
    Compiled each(const sql::Expr& expr, Node node);
    Compiled object(const sql::Expr& expr, Node node);
    Compiled add(Node node, const std::vector<std::uint32_t>& operands, std::uint32_t depth);
    void set_path(Node& node, std::span<const sql::Segment> segments);

    // --- names
    [[nodiscard]] bool reads_events() const {
        return std::any_of(
            query_.sources.begin(), query_.sources.end(),
            [](const sql::Source& source) { return is_event_source(source.filter); });
    }
    Compiled path(const sql::Expr& expr);
    [[nodiscard]] std::optional<std::size_t> aliased_item(const sql::Expr& expr,
                                                          std::size_t visible) const;
    Compiled alias(const sql::Expr& expr, std::size_t item);
    Compiled unknown_name(const sql::Expr& expr);
    Compiled field(Field field, std::uint32_t offset, std::span<const sql::Segment> path);

    // --- the payload as text
    // Whether it is the whole payload: by its name, by a call, or by an alias of either.
    [[nodiscard]] bool is_payload(sql::ExprId id) const { return is_payload(id, visible_); }
    [[nodiscard]] bool is_payload(sql::ExprId id, std::size_t visible) const;
    [[nodiscard]] bool compares_payload_with_text(const sql::Expr& expr) const;
    Compiled payload_text(sql::ExprId id, PayloadAs as);

    // --- calls
    Compiled call(const sql::Expr& expr);
    Compiled unknown_function(const sql::Expr& expr);
    Compiled argument(const sql::Expr& call, std::string_view function, std::size_t index);
    void check_definition(const sql::Expr& call, std::string_view function);
    std::uint32_t pattern(sql::ExprId id);

    // --- memory
    void before_items();
    void after_where();
    void window(const sql::Expr& call);
    void window_zone(const sql::Expr& expr);
    void key();
    [[nodiscard]] bool has_window() const {
        return program_.keeping && program_.keeping->window.size != 0;
    }
    // Effect: the rule has memory, because of what stands at `offset`.
    Keeping& keeping(std::uint32_t offset);
    // An expression that is evaluated before the memory is asked. `where` names its place.
    Compiled input(sql::ExprId id, std::string_view where);
    std::uint64_t fingerprint(const sql::Expr& expr, std::size_t visible);
    SetMs duration(sql::ExprId id, SetMs least);
    // How long a function waits: a literal, or an expression that each message gives a value.
    Period period(sql::ExprId id);
    void time_by();
    // Nothing: the expression is no call with memory, or no name of a window's bound.
    std::optional<Compiled> call_with_memory(const sql::Expr& call);
    std::optional<Compiled> window_bound(const sql::Expr& expr);
    Compiled once_per(const sql::Expr& call);
    Compiled kept_call(const sql::Expr& call, const KeptFunction& spec);
    std::uint32_t cell(const sql::Expr& call, const KeptFunction& spec);
    Compiled kept_node(const KeptCall& call, std::uint32_t offset,
                       std::optional<sql::ExprId> operand);
    void note_payload() { reads_payload_ = reads_payload_ || input_of_.empty(); }

    const sql::Query& query_;
    Program program_;
    std::optional<CompileError> error_;
    std::vector<std::vector<std::string>> names_;  // of the items, as output
    std::vector<Compiled> items_;
    std::vector<std::string_view> elements_;  // element names of enclosing FOREACH, outermost first
    std::size_t visible_ = 0;                 // items whose aliases can be used now
    bool in_loop_ = false;                    // the element of FOREACH can be used now
    bool constant_ = true;
    std::string_view input_of_;       // see input(); empty: not inside one
    std::uint32_t memory_reads_ = 0;  // so far, also through aliases
    std::vector<bool> item_reads_memory_;
    std::vector<const sql::Expr*> conjuncts_;  // where once_per() may stand
    std::vector<std::uint64_t> fingerprints_;  // of items
    std::uint64_t window_seed_ = 0;
    bool reads_payload_ = false;  // outside of inputs
    bool uses_chance_ = false;
};

}  // namespace causeway::rules
