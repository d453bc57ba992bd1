"""From keepalived and Pacemaker to clusterd, and back."""
