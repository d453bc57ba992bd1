---
- name: Refresh the package lists
  ansible.builtin.apt:
    update_cache: true
  check_mode: false
  changed_when: false

# Either name or upgrade is omitted, which ansible-lint cannot see.
- name: Look for newer packages  # noqa: args[module]
  ansible.builtin.apt: &upgrade
    name: "{{ clusterd_update_packages or omit }}"
    state: "{{ 'latest' if clusterd_update_packages else omit }}"
    only_upgrade: "{{ clusterd_update_packages is truthy }}"
    upgrade: "{{ omit if clusterd_update_packages else 'safe' }}"
    force_apt_get: true
  register: clusterd_newer
  check_mode: true

- name: Look for a pending reboot
  ansible.builtin.shell: &reboot_reasons
    cmd: find /run /boot -maxdepth 1 -name reboot-required -o -name 'vmlinuz-*' -newerct "$(uptime --since)"
  register: clusterd_pending
  check_mode: false
  changed_when: clusterd_pending.stdout is truthy

- name: Require a pair that can spare the node  # noqa: no-handler
  when: clusterd_newer is changed or clusterd_pending is changed
  check_mode: false
  block:
    - name: Check that each node could take over
      ansible.builtin.command: clusterctl check-standby
      changed_when: false

    - name: Read the status
      ansible.builtin.command: clusterctl --json status
      register: clusterd_status
      changed_when: false

    - name: Require a pair at rest
      vars:
        clusterd_now: "{{ clusterd_status.stdout | from_json }}"
      ansible.builtin.assert:
        that:
          - clusterd_now.role == 'joined' and clusterd_now.confirm_until is none
          - clusterd_now.nodes | selectattr('paused') | list == []
          - clusterd_now.groups | selectattr('maintenance') | list == []
          - clusterd_now.groups | rejectattr('state', 'in', ['online', 'offline']) | list == []
        fail_msg: "{{ clusterd_host }} was not updated: {{ clusterd_now.diagnosis.headline }}. See 'clusterctl status'."
        quiet: true

- name: Update the node
  when: not ansible_check_mode and (clusterd_newer is changed or clusterd_pending is changed)
  vars:
    clusterd_name: "{{ (clusterd_status.stdout | from_json).node }}"
  block:
    - name: Pause the node, and move its groups
      ansible.builtin.command: clusterctl --reason "Ansible update" --timeout {{ clusterd_update_timeout }}s pause --drain {{ clusterd_name | quote }}
      changed_when: true

    # A drain also ends if a group fails on the other node.
    - name: Require the groups to be online again
      vars:
        clusterd_online: "{{ (clusterd_status.stdout | from_json).groups | selectattr('state', 'eq', 'online') | map(attribute='name') | list }}"
      ansible.builtin.command: clusterctl --json status
      register: clusterd_drained
      changed_when: false
      failed_when: >-
        clusterd_drained.rc != 0 or
        (clusterd_drained.stdout | from_json).groups | selectattr('name', 'in', clusterd_online) | rejectattr('state', 'eq', 'online') | list != []

    - name: Upgrade the packages  # noqa: args[module]
      ansible.builtin.apt: *upgrade

    - name: Look for a reason to reboot
      ansible.builtin.shell: *reboot_reasons
      register: clusterd_reboot
      changed_when: false

    - name: Reboot
      ansible.builtin.reboot:
        reboot_timeout: "{{ clusterd_update_timeout }}"
      when: clusterd_reboot.stdout is truthy

    - name: Restart clusterd, which replaces its agents too
      ansible.builtin.systemd:
        name: clusterd
        state: restarted
      when: clusterd_reboot.stdout is falsy

    - name: Wait until the node has rejoined
      ansible.builtin.command: clusterctl --json status
      register: clusterd_rejoined
      changed_when: false
      until: clusterd_rejoined.rc == 0 and (clusterd_rejoined.stdout | from_json).role == 'joined'
      retries: "{{ clusterd_retries }}"
      delay: 3

    # A group may return by itself as soon as the node is resumed.
    - name: Wait until only the pause keeps the node from taking over
      ansible.builtin.command: clusterctl --json check-standby
      register: clusterd_standby
      changed_when: false
      failed_when: >-
        'own' not in (clusterd_standby.stdout or '{}') | from_json or
        (clusterd_standby.stdout | from_json).own.lacks | rejectattr('todo', 'eq', 'clusterctl resume ' ~ clusterd_name) | list != []
      until: clusterd_standby is not failed
      retries: "{{ clusterd_retries }}"
      delay: 3

    - name: Resume the node
      ansible.builtin.command: >-
        clusterctl --reason "Ansible update" --timeout {{ clusterd_update_timeout }}s
        resume {{ '--failback' if clusterd_update_failback | bool else '' }} {{ clusterd_name | quote }}
      changed_when: true

    - name: Wait until each node could take over
      ansible.builtin.command: clusterctl check-standby
      register: clusterd_ready
      changed_when: false
      until: clusterd_ready.rc == 0
      retries: "{{ clusterd_retries }}"
      delay: 3

  rescue:
    - name: Stop the update
      ansible.builtin.fail:
        msg: >-
          The update stopped at {{ clusterd_host }}. Solve the problem above. Then run 'systemctl restart clusterd' and
          'clusterctl resume {{ clusterd_name }}' there, and repeat the update.
