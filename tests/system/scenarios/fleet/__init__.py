"""The tools of a larger site: firewalls, an apt repository and Ansible."""
