#include "rules/convert/native.h"

#include <algorithm>

#include <absl/strings/ascii.h>
#include <re2/re2.h>

namespace causeway::rules {

std::string identifier_of(std::string_view name) {
    std::string id(name.substr(0, 100));
    re2::RE2::GlobalReplace(&id, R"([^\w.-]+)", "-");
    return id;
}

std::string from_environment(const std::string& sink, const std::string& what, Notes& notes) {
    std::string variable =
        absl::AsciiStrToUpper(identifier_of("CAUSEWAY_SINK_" + sink + "_" + what));
    std::replace_if(
        variable.begin(), variable.end(), [](char c) { return c == '-' || c == '.'; }, '_');
    notes.check("the sink '" + sink + "' reads its " + what + " from the hub's variable " +
                variable);
    return Members().text("env", variable).json();
}

}  // namespace causeway::rules
