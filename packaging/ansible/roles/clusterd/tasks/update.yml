---
- name: Check the variables
  ansible.builtin.import_tasks: variables.yml

- name: Update the pair
  when: inventory_hostname in clusterd_nodes[:1]
  block:
    - name: Begin the update, or only plan it
      ansible.builtin.command: >-
        clusterctl --json --no-wait --reason "Ansible update" update {{ '--dry-run' if ansible_check_mode else '--yes' }}
        --wait-limit {{ clusterd_update_timeout | int }}s {{ '' if clusterd_update_failback | bool else '--no-failback' }}
        {% for name in clusterd_update_packages %} --package={{ name | quote }}{% endfor %}
      register: clusterd_begun
      check_mode: false
      changed_when: false

    - name: Note the update
      ansible.builtin.set_fact:
        clusterd_update: "{{ clusterd_begun.stdout | from_json }}"

    # A reboot ends the connection, and Ansible does not retry a task after that.
    - name: Follow the update
      ansible.builtin.include_tasks: follow_update.yml
      loop: "{{ range(5) | list }}"
      when: not ansible_check_mode

    - name: Require a finished update
      ansible.builtin.assert:
        that: clusterd_update.state == 'done'
        fail_msg: "The update is {{ clusterd_update.state }}: {{ clusterd_update.message }}. {{ clusterd_update.next }}"
        success_msg: "{{ clusterd_update.message }}"
      changed_when: clusterd_update.updated is truthy
      when: not ansible_check_mode
