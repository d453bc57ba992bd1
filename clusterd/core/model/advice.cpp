#include "clusterd/core/model/advice.hpp"

namespace clusterd {

Advice shell_step(std::string command, First first, std::string node) {
    Advice advice(command);
    advice.steps.push_back({std::move(command), first, std::move(node)});
    return advice;
}

Advice ctl_step(std::string const& arguments, First first, std::string node) {
    return shell_step("clusterctl " + arguments, first, std::move(node));
}

Advice advice_from(std::string_view pattern, std::initializer_list<Advice> parts) {
    Advice whole;
    for (Advice const& part : parts) {
        std::size_t const place = pattern.find("{}");
        if (place == std::string_view::npos) break;
        whole.text += pattern.substr(0, place);
        whole = std::move(whole) + part;
        pattern.remove_prefix(place + 2);
    }
    whole.text += pattern;
    return whole;
}

Advice advice_to_continue_alone(std::string const& peer) {
    return advice_from(
        "To continue without {}, first make sure that it is powered off, and keep it off, because it may still be running the "
        "groups. Then run: {}",
        {peer, ctl_step("online --alone", First::peer_off)});
}

}  // namespace clusterd
