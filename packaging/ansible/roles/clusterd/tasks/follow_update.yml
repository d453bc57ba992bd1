---
- name: Follow the update until it ends or this node reboots
  when: clusterd_update.state == 'running'
  block:
    - name: Wait for the node
      ansible.builtin.wait_for_connection:
        timeout: "{{ clusterd_update_timeout }}"

    - name: Wait for the outcome
      ansible.builtin.command: clusterctl --json operations {{ clusterd_update.id }}
      register: clusterd_followed
      ignore_unreachable: true
      changed_when: false
      failed_when: false
      until: clusterd_followed.rc | default(0) != 3
      retries: "{{ clusterd_update_timeout | int // 3 + 1 }}"
      delay: 3

    - name: Note the outcome
      ansible.builtin.set_fact:
        clusterd_update: "{{ clusterd_followed.stdout | from_json }}"
      when: "'\"steps\":' in clusterd_followed.stdout | default('')"
