---
- name: Look for a cluster on both nodes
  ansible.builtin.stat:
    path: /etc/clusterd/cluster.xml
  delegate_to: "{{ item }}"
  loop: "{{ clusterd_nodes }}"
  register: clusterd_files

- name: Set up and configure the pair
  vars:
    clusterd_exists: "{{ clusterd_files.results | map(attribute='stat.exists') is all }}"
    clusterd_lacks_package: >-
      {{ ansible_play_hosts | map('extract', hostvars) | map(attribute='clusterd_package.changed', default=false) is any }}
    clusterd_can_plan: "{{ clusterd_exists or not clusterd_lacks_package }}"
  block:
    - name: Report a setup that check mode cannot plan
      ansible.builtin.debug:
        msg: The pair would be set up after the package is installed.
      changed_when: true
      when: clusterd_setup is truthy and not clusterd_can_plan

    - name: Set up the pair, or replace a blank node
      ansible.builtin.command:
        argv: "{{ ['clusterctl', '--json', 'setup', '--yes'] + (['--dry-run'] if ansible_check_mode else []) + clusterd_setup }}"
      register: clusterd_setup_result
      check_mode: false
      # Only a setup that has something to do reports dry_run, as true or false.
      changed_when: clusterd_setup_result.rc == 0 and 'dry_run' in clusterd_setup_result.stdout | from_json
      when:
        - clusterd_setup is truthy and clusterd_can_plan
        # Setup refuses a pair that the configuration has moved away from the options.
        - not (clusterd_exists and clusterd_config is truthy)

    - name: Show setup's warnings
      ansible.builtin.debug:
        msg: "{{ (clusterd_setup_result.stdout | from_json).warnings }}"
      when: clusterd_setup_result is changed and (clusterd_setup_result.stdout | from_json).warnings is truthy

    - name: Configure the pair
      ansible.builtin.include_tasks: config.yml
      when: clusterd_config is truthy and (clusterd_exists or not ansible_check_mode)
