# The Spin models of the protocol: they hold, and one removed rule of each is caught; the suite protocol-full removes every rule.
# Nothing of ours is compiled for it, so sanitizer builds leave it out.
# Without Spin it fails; with ALLOW_SKIP=1 it is skipped.
if(CLUSTERD_SANITIZE OR CLUSTERD_CORE_ONLY)
  return()
endif()
add_test(NAME model COMMAND nice -n 10 ${CMAKE_CURRENT_SOURCE_DIR}/run --only holds,NO_QUIET_WAIT,LEADER_ACTS_BEFORE_COMMIT,TAKEOVER_BY_TIME)
set_tests_properties(model PROPERTIES LABELS model TIMEOUT 1200 PROCESSORS 3 COST 950 SKIP_RETURN_CODE 77)
