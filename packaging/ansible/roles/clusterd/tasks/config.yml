---
# A configuration may contain secrets, so the tasks that handle its text are not logged.
- name: Read the active configuration
  ansible.builtin.command: clusterctl --json show config
  register: clusterd_active
  check_mode: false
  changed_when: false
  failed_when: false
  no_log: true

- name: Change the configuration
  vars:
    clusterd_xml: "{{ lookup('ansible.builtin.template', clusterd_config) }}"
  when: clusterd_active.rc != 0 or (clusterd_active.stdout | from_json).config | trim != clusterd_xml | trim
  block:
    - name: Apply the configuration
      ansible.builtin.command:
        cmd: clusterctl {{ 'plan apply' if ansible_check_mode else '--reason Ansible apply --yes' }} -
        stdin: "{{ clusterd_xml | trim }}"
      register: clusterd_applied
      check_mode: false
      changed_when: clusterd_applied.rc == 0
      failed_when: false
      no_log: true

    - name: Show the differences or the error
      ansible.builtin.debug:
        msg: "{{ clusterd_applied.stdout_lines + clusterd_applied.stderr_lines }}"
      failed_when: clusterd_applied.rc != 0
