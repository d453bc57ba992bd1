// The headers that with-precompiled-header compiles once for each set of options.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <charconv>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <random>
#include <set>
#include <span>
#include <sstream>
#include <string>
#include <thread>
#include <unordered_map>
#include <variant>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#ifdef GTEST_HAS_PTHREAD
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#endif

namespace precompiled {

// This is never called. It makes the compiler instantiate the most common templates here instead of in every batch.
inline bool instantiate(std::vector<std::string> list, std::set<std::string> set, std::map<std::string, std::string> map) {
    auto const old_list = list;
    auto const old_set = set;
    auto const old_map = map;
    list = old_list;
    set = old_set;
    map = old_map;
    std::optional<std::string> const text = fmt::format("{} {} {} {}", list[0], 1, std::string_view("a"), fmt::join(list, ","));
    list.push_back(*text + "a" + *text);
    set.insert(*text);
    map["a"] = *text;
    return list == old_list && set == old_set && map == old_map;
}

}  // namespace precompiled
