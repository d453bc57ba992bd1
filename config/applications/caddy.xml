<application units="caddy.service" warm="yes"/>
