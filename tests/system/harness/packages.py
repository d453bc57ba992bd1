"""clusterd's Debian package. It is made once for each state of a build tree, and nothing is compiled for it."""
import pathlib
import re
import shutil

from harness.bare_root import digest, locked
from tools import LabError, run


def package_of(bin_dir, revision=1, *, lists_libraries=False):
    """A higher revision is an upgrade. `lists_libraries` adds them to the dependencies, as in a release."""
    tree = pathlib.Path(bin_dir).resolve().parent
    if not (tree / "CPackConfig.cmake").exists():
        raise LabError(f"{tree} is not a build tree. Run 'tests/run build --release', or name another bin/ with --bin.")
    source = pathlib.Path(re.search("CMAKE_HOME_DIRECTORY:INTERNAL=(.*)", (tree / "CMakeCache.txt").read_text())[1])
    inputs = [*tree.glob("bin/*"), *tree.glob("console/*"), *source.glob("packaging/**/*"), *source.glob("config/examples/*")]
    state = tree / "test-packages" / digest(f"{path} {path.lstat().st_mtime_ns}" for path in inputs)
    folder = state / f"{revision}{'-libraries' * lists_libraries}"
    with locked(tree / "test-packages.lock"):
        if not state.exists():
            shutil.rmtree(state.parent, ignore_errors=True)
        if not folder.exists():
            run(["cpack", "--config", tree / "CPackConfig.cmake", "-G", "DEB", "-B", state / "draft",
                 "-D", f"CPACK_DEBIAN_PACKAGE_RELEASE={revision}", "-D", "CPACK_DEBIAN_COMPRESSION_TYPE=none",
                 *([] if lists_libraries else ["-D", "CPACK_DEBIAN_PACKAGE_SHLIBDEPS=OFF"])], timeout=600)
            shutil.rmtree(state / "draft/_CPack_Packages")
            (state / "draft").rename(folder)
    return str(next(folder.glob("*.deb")))
