// Adds to a counter for as long as it lives.
#pragma once

namespace clusterd::console {

template <class Counter>
class Counted {
public:
    // If `applies` is false, nothing is counted.
    Counted(Counter& counter, bool applies) : counter_(counter), share_(applies ? 1 : 0), total_(counter += share_) {}
    Counted(Counted const&) = delete;
    Counted& operator=(Counted const&) = delete;
    ~Counted() { counter_ -= share_; }

    [[nodiscard]] bool exceeds(int limit) const { return share_ != 0 && total_ > limit; }

private:
    Counter& counter_;
    int share_;
    int total_;
};

}  // namespace clusterd::console
