// The settings of another product's HTTP action, gathered from the action and from the connector or
// resource that it names. Internal to rules/convert.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "rules/convert/exports.h"
#include "rules/convert/native.h"
#include "rules/convert/notes.h"

namespace causeway::rules {

struct ForeignTls {
    std::string ca_file;
    std::string cert_file;
    std::string key_file;
    std::optional<bool> verify;

    // These settings as the "tls" object of a sink.
    [[nodiscard]] Members members() const;
};

// Effect: what `holder` or its "ssl" sets overrides `made`. `owner` names the holder in notes.
void read_tls(const Block& holder, const std::string& owner, ForeignTls& made, Notes& notes);
// Effect: a note if the sink does not verify, or if it does and EMQX did not.
void report_verification(const ForeignTls& tls, bool of_emqx, Notes& notes);

// Templates in these settings are not converted yet. What the input lacks is empty.
struct HttpSettings {
    std::string url;
    std::string path;
    std::string method;
    std::string body;
    std::vector<std::pair<std::string, std::string>> headers;
    ForeignTls tls;
};

// Effect: every key that is not in the result has a note.
[[nodiscard]] HttpSettings read_http_settings(const Block& whole, const ForeignAction& action,
                                              Notes& notes);

// What EMQX has for an action with a name: its connector, the action or bridge itself, and its
// parameters. Blocks that the input lacks are empty.
[[nodiscard]] std::vector<const Block*> parts_of_action(const Block& whole,
                                                        const ForeignAction& action);

}  // namespace causeway::rules
