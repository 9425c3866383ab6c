// Keeps the order of an MQTT 5.0 client's messages when the client never got the refusal of one. It
// then sends the publish again on its next connection. If no later publish of the same topic and
// QoS was accepted meanwhile, the repeat is taken. Otherwise it has been overtaken, and gets the
// refusal that was lost (docs/decisions/0005).
//
// A refusal is overtaken when it, or a later one of its flow, has `overtaken` set, so that every
// step writes few rows. It is forgotten when its packet id is used again, or after kRememberedMax
// others. In memory and in the table. Apply thread only.
#pragma once

#include <cstdint>
#include <tuple>
#include <utility>
#include <vector>

#include <absl/container/btree_map.h>
#include <absl/container/btree_set.h>

#include "core/state/table/context.h"
#include "core/state/table/rows.h"

namespace causeway::state {

class RefusedPublishes {
public:
    static constexpr std::uint64_t kRememberedMax = 65'536;

    explicit RefusedPublishes(Context& context) : context_(context) {}
    bool load();

    [[nodiscard]] bool empty() const { return rows_.empty(); }
    // Returns whether the publish repeats a refused one, and a later one was accepted meanwhile.
    [[nodiscard]] bool is_overtaken(const PublishMark& mark) const;
    void on_refused(const PublishMark& mark);
    void on_accepted(const Publish& publish);

    // Returns the newest `count` refusals, the oldest of them first.
    [[nodiscard]] std::vector<RefusalMark> newest(std::size_t count) const;
    // Returns the newest refusals that on_accepted() will newly overtake, marked as overtaken.
    [[nodiscard]] std::vector<RefusalMark> overtaken_by(const Publish& publish,
                                                        std::size_t count) const;
    // Remembers another set's refusal. One with the same packet id stays beside it, since nothing
    // tells which of the two the client sent last.
    void adopt(const RefusalMark& mark);

private:
    using Place = std::pair<std::uint64_t, std::uint64_t>;  // flow, n
    // A refused publish is identified by the hashes of its packet id, content and flow.
    using Identity = std::tuple<std::uint64_t, std::uint64_t, std::uint64_t>;
    using Identities = absl::btree_map<Identity, std::uint64_t>;

    static Identity identity_of(const auto& row) { return {row.packet, row.content, row.flow}; }
    // Returns the first refusal with this packet id, or the end.
    [[nodiscard]] Identities::const_iterator first_of(std::uint64_t packet) const;

    void append(const RefusalMark& mark);
    void add_to_indexes(const RefusedRow& row);
    void write(const RefusedRow& row);
    void forget_packet(std::uint64_t packet);
    void forget(std::uint64_t n);
    void overtake_before(const Place& place);

    Context& context_;
    absl::btree_map<std::uint64_t, RefusedRow> rows_;  // by n
    Identities by_identity_;                           // n
    absl::btree_set<Place> by_flow_;
    absl::btree_set<Place> overtaken_;
};

}  // namespace causeway::state
