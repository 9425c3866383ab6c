// The templates in the actions of one foreign rule as ours. Internal to rules/convert.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "rules/convert/native.h"
#include "rules/convert/notes.h"
#include "rules/convert/statement.h"

namespace causeway::rules {

class ForeignTemplates {
public:
    // `tool` is Export::tool.
    ForeignTemplates(Dialect dialect, std::string tool, Statement& statement, Notes& notes)
        : dialect_(dialect), tool_(std::move(tool)), statement_(statement), notes_(notes) {}

    // Converts a template. In a `topic`, its values may hold several topic levels. The statement
    // may be made to carry a value. What our templates cannot say refuses the rule.
    std::string text(std::string_view theirs, bool topic = false);
    // Converts a template of EMQX for one time in s, ms, us or ns to ms. Empty: not possible.
    std::string milliseconds(const std::string& theirs, std::string_view unit);
    void set_body(const std::string& theirs, NativeAction& made);
    // Effect: what follows belongs to error actions, for which nothing can be carried.
    void begin_error_actions() { on_error_ = true; }

private:
    std::string emqx_value(const std::string& theirs);
    std::string cloud_value(const std::string& theirs);

    Dialect dialect_;
    std::string tool_;
    Statement& statement_;
    Notes& notes_;
    bool on_error_ = false;
};

}  // namespace causeway::rules
