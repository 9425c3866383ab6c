// One page of a list that all sets hold a part of. Each set is first asked for little more than its
// share. Rows after the point where any set stopped are left for a further round. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "core/message/session_admin.h"

namespace causeway::sessions {

class Page {
public:
    explicit Page(session_admin::Query query) : query_(std::move(query)) {}

    // What to ask each of so many sets. Nothing: the page is full, the list has ended, or enough
    // work was done for one request.
    [[nodiscard]] std::optional<session_admin::Query> next_round(std::size_t sets) const;
    void add(std::vector<session_admin::View> parts);
    [[nodiscard]] session_admin::View take() { return std::move(view_); }

private:
    template <typename Row>
    void merge(std::vector<session_admin::View>& parts,
               std::vector<Row> session_admin::View::* list);
    [[nodiscard]] bool full() const;

    session_admin::Query query_;
    session_admin::View view_;
    std::size_t rounds_ = 0;
    std::size_t rows_ = 0;
    std::size_t bytes_ = 0;
};

}  // namespace causeway::sessions
