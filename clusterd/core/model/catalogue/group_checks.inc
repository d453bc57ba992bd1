// The reasons for checks of groups, hooks, and groups that stay together.
