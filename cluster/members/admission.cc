#include "cluster/members/admission.h"

#include "cluster/control/archives.h"
#include "cluster/members/control_image.h"

namespace causeway::node {

struct AdmissionRecord {
    NodeId id;
    std::string state;
};

void fields(auto& a, flat::Is<AdmissionRecord> auto& v) {
    a.field(1, "id", v.id);
    a.field(2, "state", v.state);
}

std::string encode(const JoinAdmission& admission) {
    return control::encode_tagged(AdmissionRecord{admission.id, admission.machine.snapshot()});
}

std::optional<JoinAdmission> decode_admission(std::string_view bytes) {
    AdmissionRecord record;
    JoinAdmission given;
    if (!control::read_tagged(bytes, record) || !record.id ||
        !given.machine.restore(record.state)) {
        return std::nullopt;
    }
    given.id = record.id;
    return given;
}

Result<> store_admission(wal::Disk& files, const JoinAdmission& admission) {
    const control::Machine& machine = admission.machine;
    const ControlImage image{false, machine.model().applied, "", machine.snapshot()};
    if (auto stored = store_control(files, encode(image)); !stored) {
        return stored;
    }
    return store_membership(files, Membership{admission.id, true});
}

std::optional<control::Machine> read_stored_control_state(wal::Disk& files) {
    const auto image = load_control(files);
    control::Machine machine;
    if (!image || !*image || !machine.restore((*image)->state)) {
        return std::nullopt;
    }
    return machine;
}

}  // namespace causeway::node
