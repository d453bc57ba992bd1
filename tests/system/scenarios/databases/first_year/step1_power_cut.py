"""The primary loses its power just after the adoption, and returns as the replica."""
SHORT = True


def play(db):
    db.power_cut()
    db.audit()
    db.move()
