// A whole statement of another product as one of ours. Internal to rules/convert.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "rules/convert/notes.h"
#include "rules/convert/rewriter.h"

namespace causeway::rules {

class Statement {
public:
    // If `notes` is refused afterwards, no other method may be called. `prefix` stands before the
    // topics in the hub, and did not in the other product.
    Statement(Dialect dialect, std::string_view text, Notes& notes, std::string_view prefix = {});

    // Whether the output has this member for certain, and whether it is the payload as text.
    [[nodiscard]] bool selects(std::string_view name) const;
    [[nodiscard]] bool selects_payload_as(std::string_view name) const;
    // Whether EMQX's output also has the fields of the message.
    [[nodiscard]] bool passes_fields() const {
        return query_.star || (query_.loop && query_.items.empty());
    }
    // Whether the output is the element of FOREACH, and that element is called `name`.
    [[nodiscard]] bool outputs_element(std::string_view name) const {
        return query_.loop && query_.loop->name == name && query_.items.empty() && !query_.star;
    }
    // Whether the output is certainly an object, and is all that the rule puts out.
    [[nodiscard]] bool outputs_object() const {
        return !carries() && !query_.value && star_.empty() && !hides_field_;
    }
    // Whether any source, or with `all` each of them, has a QoS.
    [[nodiscard]] bool has_qos(bool all) const;
    // How the output as a whole differs from the other product's; empty if it does not.
    [[nodiscard]] const std::string& difference() const { return difference_; }
    // Our expression for the output's member `name`. Precondition: selects(name).
    [[nodiscard]] std::string value_of(std::string_view name) const;
    // An expression of the other product, as ours.
    [[nodiscard]] std::string expression(std::string_view theirs);
    // Effect: the output becomes {"body": what it was, NAME: `ours`, …}, so that a template can
    // read what only an expression can say. Result: that NAME. Not for EMQX.
    std::string carry(const std::string& ours);
    // For EMQX. Effect: the output has a member with this value. Result: its name; empty if the
    // output is an element, which cannot get one.
    std::string add_item(const std::string& ours);
    [[nodiscard]] bool carries() const { return !carried_.empty(); }

    [[nodiscard]] const std::vector<std::string>& schemas() const { return schemas_; }
    // Our statement, with the SQL comments of the original.
    [[nodiscard]] std::string text() const;

private:
    struct Column {
        std::vector<std::string> name;
        Sql value;
        std::uint32_t offset = 0;
    };
    // A part of our statement, and where its counterpart begins in the original.
    struct Piece {
        std::string text;
        std::uint32_t offset = 0;
    };

    void hide_prefix(Rewriter& rewriter, std::string_view prefix);
    void rewrite_loop(Rewriter& rewriter);
    void rewrite_items(Rewriter& rewriter);
    void rewrite_star(Rewriter& rewriter);
    void report_late_star(std::string_view text);
    void rewrite_sources();
    [[nodiscard]] std::vector<std::string> name_of(const sql::Item& item, std::size_t index) const;
    [[nodiscard]] std::string tidy(const std::string& expression) const;
    [[nodiscard]] std::string object_of(std::size_t level,
                                        const std::vector<const Column*>& columns) const;
    [[nodiscard]] std::string output_value() const;
    [[nodiscard]] std::vector<Piece> output_pieces() const;

    Dialect dialect_;
    Notes& notes_;
    sql::Query query_;
    std::optional<Piece> loop_;
    std::vector<Column> columns_;
    std::string star_;  // our SQL for the `*` of AWS IoT, Tencent and Aliyun
    std::string difference_;
    bool hides_field_ = false;  // an alias would hide a field that the statement reads
    std::vector<Piece> rest_;   // from INCASE on
    std::vector<std::string> carried_;
    std::vector<std::string> schemas_;
};

}  // namespace causeway::rules
