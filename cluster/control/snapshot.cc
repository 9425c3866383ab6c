// The model as bytes and back: Machine::snapshot and Machine::restore (docs/formats/control.md).
#include <utility>

#include "cluster/control/archives.h"
#include "cluster/control/machine.h"
#include "cluster/control/record_fields.h"

namespace causeway::control {
namespace {

constexpr std::uint8_t kSnapshotFormat = 1;
// The same fields, once a level is required. Programs that know of no required level refuse this
// format, and so do not start on data that has moved on.
constexpr std::uint8_t kSnapshotFormatWithLevel = 2;

}  // namespace

// The owner of each slot in turn, as varints.
std::string encode_slots(const SlotMap& slots) {
    std::string bytes;
    ByteWriter writer(bytes);
    for (std::uint16_t slot = 0; slot < kSlots; ++slot) {
        writer.varint(slots.owner(Slot(slot)).value());
    }
    return bytes;
}

bool decode_slots(std::string_view bytes, SlotMap& out) {
    ByteReader reader(bytes);
    for (std::uint16_t slot = 0; slot < kSlots; ++slot) {
        const std::uint64_t owner = reader.varint();
        if (owner > kSetIdMax) {
            return false;
        }
        out.assign(Slot(slot), GroupId(static_cast<std::uint32_t>(owner)));
    }
    return reader.done();
}

std::string Machine::snapshot() const {
    const bool with_level = model_.level_required != 0;
    std::string bytes(1,
                      static_cast<char>(with_level ? kSnapshotFormatWithLevel : kSnapshotFormat));
    write_tagged(model_, bytes);
    return bytes;
}

bool Machine::restore(std::string_view snapshot) {
    if (snapshot.empty() || snapshot.size() > kSnapshotBytesMax ||
        (snapshot[0] != kSnapshotFormat && snapshot[0] != kSnapshotFormatWithLevel)) {
        return false;
    }
    Model model;
    const bool sound = read_tagged(snapshot.substr(1), model) && !model.nodes.contains(NodeId{});
    const Splitting& split = model.growth.split;
    if (split.child &&
        !(model.groups.contains(split.parent) && model.groups.contains(split.child))) {
        return false;
    }
    if (!sound || (model.active_rules != 0 && find_rules(model, model.active_rules) == nullptr)) {
        return false;
    }
    model_ = std::move(model);
    return true;
}

}  // namespace causeway::control
