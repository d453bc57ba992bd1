---
- name: Check the variables
  ansible.builtin.import_tasks: variables.yml

# One host runs the tasks for both nodes, so any failure ends the update of the whole pair.
- name: Update the pair
  when: inventory_hostname in clusterd_nodes[:1]
  block:
    - name: Find the standby
      ansible.builtin.command: clusterctl --json status
      register: clusterd_before
      check_mode: false
      changed_when: false

    - name: Update the node with fewer groups, and then the other one
      ansible.builtin.include_tasks:
        file: update_node.yml
        apply:
          delegate_to: "{{ clusterd_host }}"
      vars:
        clusterd_start: "{{ clusterd_before.stdout | from_json }}"
        clusterd_owners: "{{ clusterd_start.groups | rejectattr('state', 'eq', 'offline') | map(attribute='owner') | select | list }}"
        clusterd_retries: "{{ clusterd_update_timeout | int // 3 + 1 }}"
      loop: "{{ clusterd_nodes[::-1] if 2 * clusterd_owners.count(clusterd_start.node) > clusterd_owners | length else clusterd_nodes }}"
      loop_control:
        loop_var: clusterd_host
