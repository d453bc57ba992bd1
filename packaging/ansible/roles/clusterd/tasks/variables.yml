---
- name: Require a complete pair
  ansible.builtin.assert:
    that:
      - clusterd_nodes is not string and clusterd_nodes | length == 2
      - clusterd_nodes | intersect(ansible_play_hosts_all) | length == 2
    fail_msg: clusterd_nodes must list two hosts of this play, and --limit must include both.
    quiet: true
  when: clusterd_nodes is truthy or clusterd_setup is truthy or clusterd_config is truthy

- name: Require lists
  ansible.builtin.assert:
    that: clusterd_setup is not string and clusterd_setup is not mapping and clusterd_update_packages is not string
    fail_msg: clusterd_setup and clusterd_update_packages must be lists, such as [--peer=10.0.0.12, --service=nginx].
    quiet: true
