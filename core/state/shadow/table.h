// Reads and writes the rows of shadows, commands and jobs, and keeps their totals, which are all
// that memory holds of shadows and commands. Apply thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/shadow/model.h"
#include "core/state/table/context.h"

namespace causeway::state {

class ShadowTable {
public:
    // The second byte of a key. The subject, a slash and a name follow it.
    enum class Kind : char { kShadow = 's', kCommand = 'c', kJob = 'j', kJobDevice = 'd' };
    static constexpr std::size_t kSubjectOffsetInKey = 2;

    // A row's key and stored bytes. Views of the decoded row point into `bytes`.
    struct StoredRow {
        std::string key;
        std::string bytes{};  // empty: there is no such row
    };

    explicit ShadowTable(Context& context) : context_(context) {}
    // Returns false if a row is damaged.
    bool load();
    void flush();

    [[nodiscard]] static std::string row_key(Kind kind, std::string_view subject,
                                             std::string_view name);
    [[nodiscard]] static std::string_view subject_of_key(std::string_view key);
    [[nodiscard]] static std::string_view name_of_key(std::string_view key);

    // Returns false if there is no such row.
    bool load_row(StoredRow& stored_row, auto& row) const {
        if (!context_.kv.get(stored_row.key, stored_row.bytes)) {
            stored_row.bytes.clear();
        }
        return !stored_row.bytes.empty() && decode(stored_row.bytes, row);
    }
    // Precondition of these two: load_row() has filled `stored_row`, which was not written since.
    void put_row(const StoredRow& stored_row, const auto& row) {
        encoded_row_.clear();
        encode(row, encoded_row_);
        put_encoded_row(stored_row);
    }
    void erase_row(const StoredRow& stored_row);
    // Visits the subject's rows whose names come after `after`, or all of them if that is empty.
    void scan_subject_rows(Kind kind, std::string_view subject, std::string_view after,
                           Kv::Visitor visitor) const;
    // Returns {"LIST": […], "next": "…"} for the query. A row whose JSON is empty is left out.
    using RowToJson = absl::FunctionRef<std::string(std::string_view name, std::string_view row)>;
    [[nodiscard]] shadow::Answer json_page(Kind kind, const shadow::Query& query,
                                           std::string_view list, RowToJson row_to_json) const;

    // Returns whether the rows may grow by `more_bytes`. The limit is that for the set's records. A
    // device's rows count for its product, and those of jobs have no tenant.
    [[nodiscard]] bool has_capacity(std::uint64_t more_bytes, std::string_view device = {}) const;
    [[nodiscard]] bool has_device_record(std::string_view key) const;
    [[nodiscard]] const shadow::Totals& totals() const { return totals_; }
    shadow::Totals& mutable_totals() {
        has_unwritten_totals_ = true;
        return totals_;
    }

private:
    void put_encoded_row(const StoredRow& stored_row);
    void update_ledger(std::string_view key, UsageChange bytes);

    Context& context_;
    shadow::Totals totals_;
    bool has_unwritten_totals_ = false;
    std::string encoded_row_;
};

}  // namespace causeway::state
