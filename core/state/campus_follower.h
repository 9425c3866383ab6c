// Applies a set's log according to the role of its campus (docs/decisions/0052-second-campus.md). A
// set that serves applies its entries, and notes the commands that it refused. A standby set
// applies only campus orders: it stages the other campus's table and entries as rows, and applies
// them up to a cut, the recovery point. Apply thread only.
//
// Invariants (INV-one-cut):
// - A set that stands by has no outputs.
// - A standby's table equals the other campus's at `performed`, apart from Table::kCampus.
// - The table changes only on the way to a cut that the control group has recorded.
#pragma once

#include <memory>
#include <vector>

#include "core/state/machine.h"
#include "core/state/table/campus_rows.h"

namespace causeway::state {

class CampusFollower {
public:
    // The follower puts new parts into `parts` when it replaces the table.
    CampusFollower(Kv& kv, std::unique_ptr<Machine::Parts>& parts)
        : kv_(kv), machine_parts_(parts) {}

    // Returns false if the row is damaged.
    bool load();
    void flush();
    [[nodiscard]] const CampusStatus& status() const { return campus_row_.status; }
    // Returns whether the table is being replaced. The other parts are empty meanwhile.
    [[nodiscard]] bool is_replacing_table() const {
        return campus_row_.table_replacement_phase != CampusRow::TableReplacementPhase::kNotBegun;
    }

    void apply(Index index, const SharedBytes& entry, Outputs& out);
    [[nodiscard]] std::vector<UnappliedCommand> unapplied_commands_in(Index index) const;

private:
    void apply_entry_to_own_table(Index index, const SharedBytes& entry, Outputs& out);
    void apply_order_as_primary(const CampusOrder& order, Index index);
    void apply_order_as_standby(const CampusOrder& order);
    void promote(const CampusOrder& order, Index index, const SharedBytes& entry);
    void begin_staging_from_primary(const CampusOrder& order);
    void discard_staged_rows();
    void erase_refusal_notes_through(Index last_index);

    // Does a bounded slice of the work that brings the table to `cut`.
    void advance_to_recovery_point(Position cut);
    void erase_slice_of_replaced_table();
    void unpack_staged_snapshot_chunks();
    void apply_staged_entries(Index last_index);
    [[nodiscard]] SharedBytes read_first_staged_row() const;

    Kv& kv_;
    std::unique_ptr<Machine::Parts>& machine_parts_;
    CampusRow campus_row_;
    CampusRow flushed_campus_row_;
};

}  // namespace causeway::state
