// Callbacks that any thread may call, and that then run on the loop of whoever gave them.
#pragma once

#include <memory>
#include <utility>

#include "core/io/loop.h"

namespace causeway::node {

// Wraps `take` for a single call, which moves it to `loop`, where it runs and is destroyed.
template <typename Take>
auto once_on_loop(io::Loop& loop, Take take) {
    return [&loop, take = std::move(take)](auto... values) mutable {
        loop.post([take = std::move(take), ... values = std::move(values)]() mutable {
            take(std::move(values)...);
        });
    };
}

template <typename Take>
auto each_call_on_loop(io::Loop& loop, Take take) {
    return [&loop, shared = std::make_shared<Take>(std::move(take))](auto... values) {
        loop.post([shared, ... values = std::move(values)]() mutable {
            (*shared)(std::move(values)...);
        });
    };
}

}  // namespace causeway::node
