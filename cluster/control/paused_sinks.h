// Which sinks an operator has paused: each has a document (docs/formats/control.md). Pure.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "cluster/control/command.h"
#include "cluster/control/model.h"
#include "core/base/hash.h"

namespace causeway::control {

inline constexpr const char* kPauseDocumentKind = "paused-sink";

// Returns the name of a sink's pause document. A long id is hashed, and stored in the text.
[[nodiscard]] inline std::string pause_document_name(const std::string& sink) {
    return sink.size() <= kNameBytesMax ? sink : "#" + std::to_string(hash64(sink));
}

// Returns the command that pauses a sink, which is stale if it is paused. `note` is one line.
[[nodiscard]] inline PutDocument pause_sink_command(const std::string& sink,
                                                    const std::string& note) {
    const std::string name = pause_document_name(sink);
    return {kPauseDocumentKind, name, 0, name == sink ? note : sink + "\n" + note};
}

// Returns the operator's note on a sink, which must be paused.
[[nodiscard]] inline std::string_view pause_note(const Documents& documents,
                                                 const std::string& sink) {
    const std::string_view text =
        documents.at({kPauseDocumentKind, pause_document_name(sink)}).text;
    return text.substr(text.find('\n') + 1);
}

[[nodiscard]] inline std::set<std::string> paused_sinks(const Documents& documents) {
    std::set<std::string> ids;
    for (auto at = documents.lower_bound({kPauseDocumentKind, ""});
         at != documents.end() && at->second.kind == kPauseDocumentKind; ++at) {
        const Document& pause = at->second;
        ids.insert(pause.name.starts_with('#') ? pause.text.substr(0, pause.text.find('\n'))
                                               : pause.name);
    }
    return ids;
}

}  // namespace causeway::control
