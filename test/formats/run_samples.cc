// What runs of publishes leave in the log.
#include <string>
#include <vector>

#include "core/message/run.h"
#include "test/formats/samples.h"

namespace causeway::formats {
namespace {

template <typename Item>
Sample run_item_sample(const std::string& name, const Item& item,
                       void (*append)(const Item&, std::string&),
                       bool (*next)(ByteReader&, Item&)) {
    return {name, [item, append](std::string& out) { append(item, out); },
            [append, next](const SharedBytes& bytes, std::string* again) {
                ByteReader in(bytes.view());
                Item read;
                const bool sound = next(in, read);
                if (sound && again != nullptr) {
                    append(read, *again);
                }
                return sound;
            }};
}

}  // namespace

void add_run_samples(std::vector<Sample>& all) {
    all.push_back(command_sample(
        "runs/run", PublishRun{300, "c", true, "t", "ann", "host", "facts", "routed", "messages"}));
    all.push_back(run_item_sample("runs/message", RunMessage{"t", "body", 300, 258, true, true},
                                  append_run_message, next_run_message));
    all.push_back(run_item_sample("runs/routed", RunRouted{"outputs", 300}, append_run_routed,
                                  next_run_routed));
}

}  // namespace causeway::formats
