---
- name: Install the repository's key
  ansible.builtin.copy:
    src: "{{ clusterd_repository_key }}"
    dest: /etc/apt/keyrings/clusterd.asc
    mode: "0644"
  when: clusterd_repository is truthy

- name: Add the repository
  ansible.builtin.copy:
    content: "deb [signed-by=/etc/apt/keyrings/clusterd.asc] {{ clusterd_repository }} ./\n"
    dest: /etc/apt/sources.list.d/clusterd.list
    mode: "0644"
  when: clusterd_repository is truthy

- name: Look for the package
  ansible.builtin.command: dpkg-query --status clusterd
  register: clusterd_package
  check_mode: false
  failed_when: clusterd_package.rc > 1
  # In check mode apt may not know the package yet, so this task reports the installation.
  changed_when: ansible_check_mode and ' ok installed' not in clusterd_package.stdout

- name: Install clusterd
  ansible.builtin.apt:
    name: clusterd
    update_cache: true
    fail_on_autoremove: true
  when: not ansible_check_mode and ' ok installed' not in clusterd_package.stdout
