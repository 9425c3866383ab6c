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
#include <string>
#include <vector>

#include "core/state/machine.h"
#include "core/state/table/campus_rows.h"

namespace causeway::state {

class CampusFollower {
public:
    // The follower puts new parts into `parts` when it replaces the table.
    CampusFollower(Kv& kv, std::unique_ptr<Machine::Parts>& parts) : kv_(kv), parts_(parts) {}

    // Returns false if the row is damaged.
    bool load();
    void flush();
    [[nodiscard]] const CampusStatus& status() const { return row_.status; }
    // Returns whether the table is being replaced. The other parts are empty meanwhile.
    [[nodiscard]] bool replaces_table() const { return row_.swap != CampusRow::Swap::kNotBegun; }

    void apply(Index index, const SharedBytes& entry, Outputs& out);
    [[nodiscard]] std::vector<UnappliedCommand> undone_in(Index index) const;

private:
    void apply_to_parts(Index index, const SharedBytes& entry, Outputs& out);
    void apply_order_as_primary(const CampusOrder& order, Index index);
    void apply_order_as_standby(const CampusOrder& order);
    void promote(const CampusOrder& order, Index index, const SharedBytes& entry);
    void begin_staging(const CampusOrder& order);
    void discard_staged();
    void erase_notes_upto(Index upto);

    // Does a bounded slice of the work that brings the table to `cut`.
    void advance_to_cut(Position cut);
    void erase_table_slice();
    void unpack_staged_chunks();
    void apply_staged_entries(Index upto);
    [[nodiscard]] SharedBytes first_staged_row() const;

    Kv& kv_;
    std::unique_ptr<Machine::Parts>& parts_;
    CampusRow row_;
    CampusRow stored_;
};

}  // namespace causeway::state
