#include "rules/convert/templates.h"

#include <re2/re2.h>

#include "rules/convert/blocks.h"
#include "rules/engine/fields.h"
#include "rules/engine/signatures.h"

namespace causeway::rules {
namespace {

// "$.payload.t" if the expression is a field of the message or a path in it; else empty.
std::string message_path(const std::string& ours) {
    std::string root;
    std::string rest;
    const bool path = re2::RE2::FullMatch(
        ours, R"((\w+)(?:\(\))?((?:\.\w+|\[-?\d+\]|\['[^'\]}]*'\])*))", &root, &rest);
    root = root == "raw_payload" ? "payload" : root;
    return path && find_field(root) ? "$." + root + rest : "";
}

}  // namespace

std::string ForeignTemplates::text(std::string_view theirs, bool topic) {
    if (theirs.find(kUnresolved) != std::string_view::npos) {
        notes_.refuse(tool_ + " computes a part of an action: write its value in");
    } else if (theirs.find("$${") != std::string_view::npos) {
        notes_.refuse("an action has a $ just before ${…}, which a template here cannot say");
    }
    std::string ours;
    while (!theirs.empty()) {
        const std::size_t open = theirs.find("${");
        const std::size_t close = theirs.find('}', open);
        if (close == std::string_view::npos) {
            return ours.append(theirs);
        }
        const std::string inside(theirs.substr(open + 2, close - open - 2));
        ours.append(theirs.substr(0, open)).append("${");
        ours += dialect_ == Dialect::kEmqx ? emqx_value(inside) : cloud_value(inside);
        ours += topic ? ":levels}" : "}";
        theirs.remove_prefix(close + 1);
    }
    return ours;
}

std::string ForeignTemplates::milliseconds(const std::string& theirs, std::string_view unit) {
    std::string ours = text(theirs);
    std::string path;
    if (unit == "ms") {
        return ours;
    }
    if (!re2::RE2::FullMatch(ours, R"(\$\{([^}]+)\})", &path)) {
        return {};
    }
    re2::RE2::Replace(&path, R"(^\$\.payload\b)", "payload()");  // an item may have its name
    re2::RE2::Replace(&path, R"(^\$\.)", "");
    const std::string by = unit == "s" ? "* 1000" : unit == "us" ? "/ 1000" : "/ 1000000";
    const std::string name = statement_.add_item("number(" + path + ") " + by);
    return name.empty() ? "" : "${" + name + "}";
}

void ForeignTemplates::set_body(const std::string& theirs, NativeAction& made) {
    made.body = text(theirs);
    made.whole = theirs.empty() || theirs.find("${.}") != std::string::npos;
}

std::string ForeignTemplates::emqx_value(const std::string& theirs) {
    std::string path = theirs.substr(theirs.size() > 1 && theirs[0] == '.' ? 1 : 0);
    const std::string root = path.substr(0, path.find_first_of(".["));
    if (statement_.selects_payload_as(root)) {
        return "$.payload" + path.substr(root.size());
    }
    if (statement_.outputs_element(root) && path[root.size()] != '[') {
        return path == root ? "." : path.substr(root.size() + 1);
    }
    if (path == "." || statement_.selects(root)) {
        return path;
    }
    const std::string value = statement_.expression(path);
    std::string ours = message_path(value);
    if (ours.empty() && statement_.passes_fields()) {  // such as `event`, which has EMQX's words
        ours = statement_.add_item(value);
    }
    if (ours.empty()) {
        notes_.refuse("an action has ${" + theirs + "}: select that value under a name");
    } else if (!statement_.passes_fields()) {
        notes_.differs("the rule does not select ${" + theirs +
                       "}, so EMQX writes 'undefined'; here it is that of the message");
    }
    return ours;
}

std::string ForeignTemplates::cloud_value(const std::string& theirs) {
    const std::string function = lower_case(theirs);
    const bool is_call = function == "productid" || function == "devicename";
    const std::string ours = dialect_ != Dialect::kAws && statement_.selects(theirs)
                                 ? statement_.value_of(theirs)
                                 : statement_.expression(is_call ? theirs + "()" : theirs);
    std::string path = message_path(ours);
    if (path.empty() && on_error_) {
        notes_.refuse("an error action cannot compute ${" + theirs + "}");
    }
    return path.empty() ? statement_.carry(ours) : path;
}

}  // namespace causeway::rules
