// The filters that each bridge's session at the other broker may have, in the file
// DATA/bridges.json. MQTT has no way to ask for them, and the rules may change while the hub is
// stopped. Every node keeps the file, since any may hold the connection next. One thread.
//
// The file maps a sink's id to its filters. "ID/session" has the name of the session that this node
// has last seen.
#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include "rules/kinds/bridge.h"

namespace causeway::root {

class BridgeFilters {
public:
    static constexpr const char* kFile = "/bridges.json";

    // A file that is missing or damaged counts as empty.
    explicit BridgeFilters(const std::string& data_dir);

    // Effect: notes the filters of `ways`. Returns the other filters that the sink has had.
    std::vector<std::string> note(const std::string& sink, std::span<const rules::TopicWay> ways);
    // Effect: forgets all of the sink's filters except those of `ways`.
    void settle(const std::string& sink, std::span<const rules::TopicWay> ways);

    // The name of the sink's session that this node has last seen; empty: none is known.
    [[nodiscard]] std::string session(const std::string& sink) const;
    void note_session(const std::string& sink, const std::string& name);

private:
    void store(const std::string& sink, std::vector<std::string> filters);

    std::string path_;
    std::map<std::string, std::vector<std::string>> by_sink_;  // the newest first
};

}  // namespace causeway::root
