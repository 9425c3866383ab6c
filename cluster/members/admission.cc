#include "cluster/members/admission.h"

#include "cluster/control/fields.h"
#include "cluster/members/control_image.h"

namespace causeway::node {

std::string encode(const Admission& admission) {
    control::FieldWriter out;
    out.number(1, admission.id.value());
    out.text(2, admission.machine.snapshot());
    return out.take();
}

std::optional<Admission> decode_admission(std::string_view bytes) {
    Admission given;
    std::string_view state;
    const bool sound = control::read_fields(bytes, nullptr, [&](const auto& field) {
        if (field.tag == 1) {
            return control::took(field.id(given.id));
        }
        if (field.tag == 2) {
            state = field.bytes;
            return control::Took::kYes;
        }
        return control::Took::kUnknown;
    });
    if (!sound || !given.id || !given.machine.restore(state)) {
        return std::nullopt;
    }
    return given;
}

Result<> store_admission(wal::Disk& files, const Admission& admission) {
    const control::Machine& machine = admission.machine;
    const ControlImage image{false, machine.model().applied, "", machine.snapshot()};
    if (auto stored = store_control(files, encode(image)); !stored) {
        return stored;
    }
    return store_membership(files, Membership{admission.id, true});
}

std::optional<control::Machine> stored_control(wal::Disk& files) {
    const auto image = load_control(files);
    control::Machine machine;
    if (!image || !*image || !machine.restore((*image)->state)) {
        return std::nullopt;
    }
    return machine;
}

}  // namespace causeway::node
