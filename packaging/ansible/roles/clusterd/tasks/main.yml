---
- name: Check the variables
  ansible.builtin.import_tasks: variables.yml

- name: Install the package
  ansible.builtin.import_tasks: package.yml

- name: Manage the pair from its first node
  ansible.builtin.include_tasks: pair.yml
  when: inventory_hostname in clusterd_nodes[:1]
