// What there is to say about the conversion of one rule. Internal to rules/convert.
#pragma once

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "rules/convert/convert.h"

namespace causeway::rules {

class Notes {
public:
    void add(Note::Kind kind, std::string text) {
        Note note{kind, std::move(text)};
        if (std::find(all_.begin(), all_.end(), note) == all_.end()) {
            all_.push_back(std::move(note));
        }
    }
    void changed(std::string text) { add(Note::Kind::kChanged, std::move(text)); }
    void check(std::string text) { add(Note::Kind::kCheck, std::move(text)); }
    void differs(std::string text) { add(Note::Kind::kDiffers, std::move(text)); }
    // Notes a part that cannot be converted. The rule is written without that part.
    void cannot(std::string text) { add(Note::Kind::kCannot, std::move(text)); }
    // Notes why the rule is not written at all.
    void refuse(std::string text) {
        refused_ = true;
        cannot(std::move(text));
    }

    [[nodiscard]] bool refused() const { return refused_; }
    [[nodiscard]] const std::vector<Note>& all() const { return all_; }

private:
    std::vector<Note> all_;
    bool refused_ = false;
};

}  // namespace causeway::rules
