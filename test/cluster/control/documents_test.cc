// Documents against std::map, over random changes of copies that share them.
#include "cluster/control/documents.h"

#include <map>
#include <random>
#include <set>

#include <gtest/gtest.h>

namespace causeway::control {
namespace {

using Key = Documents::key_type;
using Plain = std::map<Key, Document>;

std::vector<Key> changed_keys(const Plain& before, const Plain& after) {
    std::set<Key> keys;
    for (const auto& [one, other] : {std::pair(&before, &after), std::pair(&after, &before)}) {
        for (const auto& [key, document] : *one) {
            if (!other->contains(key) || other->at(key) != document) {
                keys.insert(key);
            }
        }
    }
    return {keys.begin(), keys.end()};
}

TEST(Documents, ACopyStaysAsItWasAndTellsWhatHasChanged) {
    const auto seed = std::random_device()();
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    Documents documents;
    Plain plain;
    for (int round = 0; round < 500; ++round) {
        const Documents copy = documents;
        const Plain plain_copy = plain;
        for (auto left = random() % 4; left > 0; --left) {
            const Key key{std::to_string(random() % 3), std::to_string(random() % 4)};
            if (random() % 3 == 0) {
                documents.erase(key);
                plain.erase(key);
            } else {
                documents[key].text = plain[key].text = std::to_string(random() % 2);
            }
            ASSERT_EQ(documents.contains(key), plain.contains(key));
        }
        ASSERT_EQ(Plain(copy.begin(), copy.end()), plain_copy);
        ASSERT_EQ(Plain(documents.begin(), documents.end()), plain);
        ASSERT_EQ(documents.keys_changed_since(copy), changed_keys(plain_copy, plain));
    }
}

}  // namespace
}  // namespace causeway::control
