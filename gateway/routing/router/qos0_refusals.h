// The QoS 0 publishes that the sets led by this node have refused, for `causeway client why`. Such
// a publish gets no answer, so the client's own gateway cannot know. Publishes to unserved topics
// are here at every QoS, since only the topic's set knows of them. Any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "gateway/access/history/history.h"

namespace causeway::router {

class Qos0Refusals {
public:
    // Effect: from now on it remembers as many events as a History with these arguments.
    void start(std::size_t events_max, std::uint64_t seed);
    // The arguments are those of Router::note_refused_qos0.
    void add(std::string_view client_id, std::string_view outputs, MonoMs now);
    void add_unserved(std::string_view client_id, std::string_view topic, MonoMs now);

    // These two answer like their namesakes in History.
    [[nodiscard]] std::vector<history::Event> of(std::string_view client_id) const;
    [[nodiscard]] std::vector<history::Event> denials(std::string_view prefix,
                                                      std::size_t limit) const;

private:
    void add(const history::Note& note);

    mutable std::mutex mutex_;
    std::optional<history::History> events_;
};

}  // namespace causeway::router
